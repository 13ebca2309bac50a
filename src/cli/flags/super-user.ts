/** The flag that lets an administrator bypass the ACLs of an ensemble. */
import { boolean } from '@oclif/core/flags';

/** This flag has no variable, because ACLs must never be ignored by accident. */
export const superUserFlag = {
  'super-user': boolean({
    summary: "Ignore all ACLs. Reads the super user's password of an ensemble of zkd through the engine.",
    helpGroup: 'ZOOKEEPER',
  }),
};
