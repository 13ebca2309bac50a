/** The flags with which `rescue` and `restore` work on servers that zkd does not manage. */
import { string } from '@oclif/core/flags';
import { externalServerFlags } from '../target/external-servers.js';

export const runbookFlags = {
  runbook: string({ helpValue: 'FILE', summary: 'Write a script that does this on servers that zkd does not manage.' }),
  ...externalServerFlags,
};
