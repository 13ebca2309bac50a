import { describeDeniedTypes, type DeniedTypes } from '../../services/configuration/index.js';
import { setExitCode } from '../exit-code.js';
import type { Output } from '../output/output.js';

/** Warns about types that are not readable, and sets the exit code `partial` if there are any. */
export function reportDeniedTypes(deniedTypes: readonly DeniedTypes[], output: Output): void {
  for (const message of new Set(deniedTypes.map(describeDeniedTypes)))
    output.printWarning(`${message}. They were skipped. Apply its JSON or YAML files again`);
  if (deniedTypes.length > 0) setExitCode('partial');
}
