/** Recognizes the templates of confd, whose braces look like those of Handlebars. Pure. */
import { ZkdError } from '../../../errors.js';
import { manualPage } from '../../../runtime/manual.js';

/** Matches an action with a keyword, a variable or a field of Go, or with a function that only confd has. */
const GO_ACTION = /\{\{-?\s*(?:(?:range|with|if|end|c?getvs?|c?gets|getenv|lsdir)[\s}]|\$\w+\s*:?=|\.[A-Z])/;

/** Adds the likely cause to the error of an invalid template. */
export function explainGoSyntax(error: unknown, template: string): unknown {
  if (!(error instanceof ZkdError) || error.code !== 'usage' || !GO_ACTION.test(template)) return error;
  return error.with({
    suggestions: [
      "The template seems to have Go's syntax, as in confd, but zkd uses Handlebars",
      'Write {{getv "/shop/db/url"}} as {{get "shop/db.url"}}, and {{range}}...{{end}} as {{#each}}...{{/each}}',
      `For all helpers, see ${manualPage('configuration.md')}`,
    ],
  });
}
