/** Warns about the parts of an image's configuration that do not take effect in the members. */
import { imageConfWarnings } from '../member/image-conf.js';
import { readImageConf } from '../member/read-image-conf.js';
import { variableWarnings } from '../model/image-layout.js';
import type { ApplyContext } from './apply-context.js';

/** Reads the image's /conf and warns about it. The members are later configured from the same cached files. */
export async function checkImageConf({ engine, plan, observed, observer, placement }: ApplyContext): Promise<void> {
  const { record } = plan;
  const [files, image] = await Promise.all([readImageConf(engine, record), engine.findImage(record.image.id)]);
  if (!files || !image) return;
  const warnings = [...imageConfWarnings(files, record), ...variableWarnings(record.image.used, image)];
  for (const warning of warnings) observer.warn(warning);
  const isImageChanged = observed.record !== undefined && observed.record.image.id !== record.image.id;
  if (isImageChanged && !placement.updatesImageConf && files.size > 0)
    observer.warn(
      `Members on a swarm keep the files in /conf from their first image, and do not get those of ${record.image.used}`,
    );
}
