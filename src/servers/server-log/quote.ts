/** Prepares text from a log for a message. Pure. */
import { REDACTED, Redactor } from '../../runtime/text/redact.js';

const MAX_QUOTE_LENGTH = 300;
/** Netty prints the bytes of a request that is not TLS, and they may contain credentials. */
const RAW_REQUEST = /(?<=not an SSL\/TLS record): [\da-f]+/g;
/** A client that swaps its arguments sends "user:password" as the scheme. */
const PASSWORD_IN_SCHEME = /(?<=for scheme: [^\s:]{1,100}:).*/g;
/** An HTTP header has the credentials after the name of their scheme. */
const AUTHORIZATION = /(?<=\bAuthorization["']?[:=] ?["']?\w{1,20} )\S+/gi;
/** An application may log its command line, or a connection string with a short key. */
const PASSWORD_OPTION = /(?<=--(?:[a-z]{1,20}-)?(?:password|secret|token) |\b(?:pwd|pass)=)[^\s,;]+/gi;
/** Clients can write into a server's log, and a control character could change the user's terminal. */
const CONTROL_CHARACTERS = /\p{Cc}/gu;

/** Redacts the secrets in a text, and shortens it. */
export function quoteLog(text: string): string {
  const redacted = new Redactor([])
    .text(text)
    .replace(RAW_REQUEST, '')
    .replace(PASSWORD_IN_SCHEME, REDACTED)
    .replace(AUTHORIZATION, REDACTED)
    .replace(PASSWORD_OPTION, REDACTED)
    .replace(CONTROL_CHARACTERS, ' ');
  return redacted.length > MAX_QUOTE_LENGTH ? `${redacted.slice(0, MAX_QUOTE_LENGTH)}...` : redacted;
}
