/** Starts an agent for a command that needs one. The base classes load this folder at its first use. */
export { ensureAgent, ensureServiceAgents } from './ensure-agent.js';
export { ensureOwnServiceAgent, stopProjectAgents } from './project-agent.js';
export { ensembleTargetWithLogin, withChroot } from './ensemble-target.js';
