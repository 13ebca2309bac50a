/** Decides which images are pulled and which are built, by the rules of `docker compose up`. Pure. */
import type { ImageSummary } from '../../../engine/index.js';
import { parseGoDuration, type ProjectService } from '../project/index.js';

export interface ImagePlan {
  readonly pulled: readonly ProjectService[];
  /** A pull of these may fail, because their images can be built. */
  readonly tried: readonly ProjectService[];
  /** These are built in any case. */
  readonly built: readonly ProjectService[];
  /** These are built if no pull has provided their images. */
  readonly missing: readonly ProjectService[];
}

const PERIODS: Readonly<Record<string, string>> = { daily: '1d', weekly: '1w' };

/** `images` has those of the engine by name, and `builds` is the flag `--build`. */
export function planImages(
  services: readonly ProjectService[],
  images: ReadonlyMap<string, ImageSummary | undefined>,
  builds: boolean,
): ImagePlan {
  const active = services.filter(({ replicas }) => replicas > 0);
  const builders = services.filter(({ isBuilt, image }) => isBuilt && sharesImage(active, image));
  const built = builders.filter(({ pullPolicy }) => builds || pullPolicy === 'build');
  const others = active.filter(({ image }) => !sharesImage(built, image));
  const due = others.filter((service) => needsPull(service, images.get(service.image)));
  return {
    pulled: due.filter(({ image }) => !sharesImage(builders, image)),
    tried: due.filter(({ image }) => sharesImage(builders, image)),
    built,
    missing: builders.filter(({ image }) => !images.get(image) && !sharesImage(built, image)),
  };
}

/** Returns whether the plan may change or provide an image. */
export const changesImage = ({ pulled, tried, built, missing }: ImagePlan, image: string): boolean =>
  sharesImage([...pulled, ...tried, ...built, ...missing], image);

const sharesImage = (services: readonly ProjectService[], name: string): boolean =>
  services.some(({ image }) => image === name);

function needsPull({ hasImageName, pullPolicy = 'missing' }: ProjectService, image: ImageSummary | undefined): boolean {
  if (!hasImageName || pullPolicy === 'never' || pullPolicy === 'build') return false;
  if (!image || pullPolicy === 'always') return true;
  const period = PERIODS[pullPolicy] ?? /^every_(.+)$/.exec(pullPolicy)?.[1];
  if (period === undefined) return false;
  return image.taggedAt === undefined || Date.now() > Date.parse(image.taggedAt) + parseGoDuration(period);
}
