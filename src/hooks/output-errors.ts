/** Installs the handlers for write errors. This hook runs at startup, and again after a command is loaded. */
import type { Hook } from '@oclif/core/hooks';
import { handleOutputErrors } from '../cli/terminal/output-errors.js';

const hook: Hook<'init' | 'prerun'> = async () => handleOutputErrors();

export default hook;
