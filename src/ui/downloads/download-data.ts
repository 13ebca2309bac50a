/** Sends the bytes of a znode as they are stored, even if they are compressed. */
import { formatCount } from '../../runtime/text/plural.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { fileNameOf } from '../files.js';
import { hiddenDataError, isDataHidden } from '../secret-filter.js';
import type { Download } from './download.js';

export function downloadData(path: string): Download {
  const fileName = fileNameOf(path);
  return {
    fileName,
    command: advice`${cmd`zkd znode get ${path}`} > ${fileName}`,
    async run({ session, send }) {
      const node = await session.get(path);
      if (isDataHidden(node)) throw hiddenDataError(path);
      await send({ base64: node.data.toString('base64') });
      return formatCount(node.data.length, 'byte');
    },
  };
}
