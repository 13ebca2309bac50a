/**
 * The patterns for secrets in the output of an application, in addition to those of `redact.ts`. Each matches only the
 * secret, or has it in the group `secret`. Anybody may write a line of a log, so each must take linear time. Pure.
 */
import { matchValuesAfter } from './redact.js';

/** The ends of names that are usual for the secrets of applications, but not for the settings of ZooKeeper. */
export const NAME_END = '(?:(?:api|access|private)[_-]?key|_pass|_pwd)';

const AUTHORIZATION = String.raw`\bAuthorization["']?[:=] ?["']?`;
/** Matches the start of a URL, a timestamp or the path of a file. A token in base64 has no dot. */
const NO_TOKEN = String.raw`https?:|\d{4}-\d\d-\d\d[T ]|/[\w/-]{1,200}\.[a-z]`;
/** Unlike a word or the name of a class, a token has a letter and a digit, or is very long. */
const TOKEN = String.raw`(?!${NO_TOKEN})(?:(?=[\w.:+/=-]{0,64}\d)(?=[\d.:+/=_-]{0,64}[a-z])|(?=[\w+/=-]{32}))[^\s"',;]{8,}`;
/** The user of `user:password@host` without a scheme. `sasl:` starts a Kerberos principal. */
const USER = String.raw`(?!sasl:)[\w.-]{1,64}:`;
/** A password may contain an `@`. It does not start like a port in a list of hosts, such as `zk1:22,root@10.0.0.5`. */
const PASSWORD = String.raw`(?![\d:.]{1,64},)[^\s/@"]+(?:@[^\s/@",:=]*){0,3}`;
/** Matches an IP address or a host with a port, but neither the domain of a mail address nor the digest of an image. */
const SERVER = String.raw`(?:\d{1,3}\.){3}\d|\[[\da-f]{0,4}:|(?!sha\d+:)[\w.-]{1,253}:\d`;

export const OUTPUT_PATTERNS: readonly RegExp[] = [
  // An HTTP header has the credentials after the name of their scheme, or has a token without a scheme.
  new RegExp(String.raw`(?<=${AUTHORIZATION}\w{1,20} )(?!(?:is|was) )\S+`, 'gi'),
  new RegExp(`(?<=${AUTHORIZATION})${TOKEN}`, 'gi'),
  /(?<=\bBearer )(?!tokens?\b|auth|realm=)[^\s"',;]+/gi,
  ...matchValuesAfter(`${NAME_END}["']? ?[=:] ?`),
  // A command line, or a connection string with a short key.
  /(?<=--(?:[a-z]{1,20}-)?(?:password|secret|token) |\b(?:pwd|pass)=)[^\s,;]+/gi,
  // `user:password@host`, but not the digest of an image. Reading backwards from the `@` takes linear time.
  new RegExp(String.raw`@(?!sha256:)(?=[a-z])(?<=(?:^|[\s='"])${USER}(?<secret>[^\s/@]+)@)`, 'dg'),
  new RegExp(String.raw`@(?=${SERVER})(?<=(?:^|[\s='",(])${USER}(?<secret>${PASSWORD})@)`, 'dgi'),
  // Oracle's JDBC driver has `user/password@host`.
  /(?<=\bjdbc:oracle:\w{1,10}:[^\s/@]{1,128}\/)[^\s@]+/g,
  // Netty prints the bytes of a request that is not TLS, and they may contain credentials.
  /(?<=not an SSL\/TLS record: )[\da-f]+/g,
  // A client of ZooKeeper that swaps its arguments sends "user:password" as the scheme.
  /(?<=for scheme: [^\s:]{1,100}:).+/g,
];
