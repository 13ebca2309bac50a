/** The error for a credential file that cannot be used. */
import { ZkdError } from '../../../errors.js';

/** `problem` completes "File NAME ...", and must not quote the file, which may have a secret anywhere. */
export const fileError = (file: string, problem: string, ...suggestions: string[]): ZkdError =>
  new ZkdError('usage', `File ${JSON.stringify(file)} ${problem}`, { suggestions, details: { file } });
