// Lets the sources import a Perl or shell program as a string, in the build and in the tests. Comment lines are
// removed, because the text becomes an argument of a command in a container.
export const programsAsText = {
  name: 'programs-as-text',
  transform: {
    filter: { id: /\.(pl|sh)$/ },
    /** @param {string} text */
    handler: (text) => ({ code: `export default ${JSON.stringify(text.replaceAll(/^ *# .*\n/gm, ''))};`, map: null }),
  },
};
