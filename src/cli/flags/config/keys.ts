/** Arguments and flags of commands for configuration keys. */
import { custom as customArg, string as stringArg } from '@oclif/core/args';
import { boolean, option, string } from '@oclif/core/flags';
import { FILE_FORMATS, parseKey } from '../../../services/configuration/index.js';

const key = customArg({ ignoreStdin: true, parse: async (input) => parseKey(input) });

const KEY_DESCRIPTION = 'Name of the key, such as shop/db.url.';

/** The operands `KEY` or `APP KEY`, which `joinKey` combines. */
export const keyArguments = {
  key: key({ description: KEY_DESCRIPTION, required: true }),
  subkey: stringArg({ description: 'Rest of the key, if KEY is only the application.', ignoreStdin: true }),
};
/** In `config set`, the word may also have a value, as in `shop/color=red`. */
export const unparsedKeyArgument = {
  key: stringArg({ description: KEY_DESCRIPTION, required: true, ignoreStdin: true }),
};
export const valueArgument = {
  value: stringArg({
    description: 'Value as text, or - for stdin. Put "--" before other text that starts with a dash.',
    multiple: true,
    ignoreStdin: true,
  }),
};

export const prefixArgument = {
  prefix: key({ description: 'Application or key prefix, such as shop or shop/db.' }),
};

export const PREFIXES_DESCRIPTION =
  'Applications or key prefixes, such as shop or shop/db. Later ones override earlier ones.';

export const prefixesArgument = {
  prefix: stringArg({ description: PREFIXES_DESCRIPTION, multiple: true, ignoreStdin: true }),
};

export const fileArgument = {
  file: stringArg({
    description: 'YAML, JSON, .properties or .env file, or - for stdin.',
    required: true,
    ignoreStdin: true,
  }),
};

/** The flag that names the application if the file does not name one. Spring's application.yml is such a file. */
export const appFlag = {
  app: string({
    summary: 'Application that all keys of the file belong to.',
    helpValue: 'NAME',
    parse: async (input) => parseKey(input),
  }),
};

export const fileFormatFlag = {
  format: option({
    options: FILE_FORMATS,
    summary: 'Format of the file. [default: from its name]',
  })(),
};

export const skipConditionalFlag = {
  'skip-conditional': boolean({
    dependsOn: ['app'],
    summary: 'Skip the documents of Spring whose condition is not a plain profile, such as "!dev".',
  }),
};

/** This flag has no variable: secrets are shown only on explicit request. */
export const showSecretsFlag = {
  'show-secrets': boolean({ summary: 'Also show the values of secret keys.' }),
};
