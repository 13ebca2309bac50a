/** Scripts for both zkCli.sh and `znode shell`. Each has its own znode `@`, which starts with the tree below. */

export const INITIAL_TREE: readonly string[] = ['@', '@/a', '@/a/b', '@/ab', '@/a\\b', '@/t'];

/** Reads one script from each line. Semicolons separate its commands. */
const scripts = ({ raw }: TemplateStringsArray): string[] => raw.join('').trim().split(/\n\s*/);

/** Both shells run these, and leave the same tree. */
export const ACCEPTED = scripts`
  create @/n x
  create @/n ""
  create @/n "a b" world:anyone:ra
  create @/n x auth:al:pw:cdrwa
  create @/n x world:anyone:r,ip:10.0.0.0/8:cdrwa
  create -s @/n- x; create -s @/a/ x
  create -e -s @/n x
  create -c @/n x
  create "@/a b" x
  set @/t {"a":"b"}
  set @/t '{"a": "b c"}'
  set @/t it's
  set @/t a="b"
  set @/t #ff0000
  set @/t $HOME
  set @/t -- -x
  set -s -v 0 @/t x; set -v -1 @/t y
  set -b @/t /wAB
  set @/t eA -b
  delete @/t
  delete -v 0 @/t
  deleteall @/a
  deleteall "@/a" -b 1
  setAcl -s -v 0 @/a world:anyone:ra
  setAcl -R @/a auth::cdrwa
  setquota -n 5 @/a; listquota @/a; delquota @/a
  get -s @/t; get -b @/t; get -x @/t; stat @/t; getAcl -s @/t
  ls -s @; ls -R @; getAllChildrenNumber @; getEphemerals @; sync @
  get -w @/t; stat -w @/t; ls -w @; ls -R -w @; delete @/t
  get @/t watch; ls @ true; stat @/t true
  config; config -c; config -s -w; version; whoami
  create -e @/n x; close; connect; create @/n y
`;

/** Both shells report an error, and change nothing. */
export const REJECTED = scripts`
  deleteall @/a/
  deleteall "@/a/"
  deleteall @/a/.
  deleteall @/a/b/..
  deleteall @//a
  deleteall ""
  deleteall
  deleteall @/missing
  rmr @/a/
  setAcl -R @/a/ world:anyone:r
  setAcl -R @/a/. world:anyone:r
  setAcl -R @/a/b/.. world:anyone:r
  setAcl -R @//a world:anyone:r
  setAcl -R world:anyone:r
  setAcl -v 7 @/t world:anyone:r
  create @/t x
  create @/missing/n x
  create @/a/ x
  create -c -e @/n x
  set @/t
  set @/missing x
  set -v 7 @/t x
  delete @/a
  delete -v 7 @/t
  get -w @/missing
`;

type Difference = readonly [script: string, zkCli: string, zkd: string];

/** The intended differences, with the outcome in each shell. docs/znodes.md explains them. */
export const DIFFERENCES: readonly Difference[] = [
  // zkd stops at the first error.
  ['get @/missing; delete @/t', 'error, removed @/t', 'error'],
  // zkd writes empty data instead of null.
  ['create @/n', '@/n = null', '@/n = '],
  // zkd resolves the path of a single znode.
  ['set @/t/ x', 'error', '@/t = x'],
  ['delete @/t/', 'error', 'removed @/t'],
  ['delete @/a/../t', 'error', 'removed @/t'],
  ['setAcl @/t/ world:anyone:r', 'error', '@/t = old [world:anyone:r]'],
  // The line editor of zkCli.sh drops the backslash. Without that editor, zkCli.sh removes the other znode.
  ['deleteall @/a\\b', 'removed @/ab', 'error'],
  // zkd quotes like bash.
  ['delete @/a"b"', 'error', 'removed @/ab'],
  ['set @/t title="a b"', '@/t = title="a', '@/t = title=a b'],
  ['set @/t {"a":"b c"}', '@/t = {"a":"b', '@/t = {"a":"b c"}'],
  // zkd does not ignore arguments.
  ['set @/t a b', '@/t = a', 'error'],
  ['deleteall @/t @/a', 'removed @/t', 'error'],
  // zkd still has the forms of older releases.
  ['rmr @/t', 'error', 'removed @/t'],
  ['delete @/t 7', 'removed @/t', 'error'],
  // zkd has other ways to do these.
  ['addWatch @/t', '', 'error'],
  ['get -sw @/t', '', 'error'],
];
