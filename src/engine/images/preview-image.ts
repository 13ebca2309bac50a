/** Checks an image while a change is planned. */
import type { Engine } from '../index.js';
import { chooseImage, type ImageRequest } from './image-choice.js';

interface ImagePreview {
  /** The image id, or undefined if the engine does not have the image yet. */
  readonly id: string | undefined;
  /** The pull as a step of the plan, if one is needed. */
  readonly steps: readonly string[];
}

/** Predicts the result of `chooseImage` without a pull or a warning. Rejects if a needed pull is forbidden. */
export async function previewImage(engine: Engine, reference: string, request: ImageRequest): Promise<ImagePreview> {
  if (request.pull === 'never') {
    const observer = { ...request.observer, warn: () => undefined };
    const { id } = await chooseImage(engine, { ...request, observer });
    return { id, steps: [] };
  }
  const local = await engine.findImage(reference);
  const needsPull = request.pull === 'always' || local === undefined;
  return { id: local?.id, steps: needsPull ? [`pull image ${reference}`] : [] };
}
