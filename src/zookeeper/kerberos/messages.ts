/** The messages between zkd and its Kerberos helper. Each is one line of JSON, and tokens are in Base64. */

/** The server to log in to: either its full principal, or a service and the host that it runs on. */
export type ServerName =
  | { readonly principal: string }
  | {
      readonly service: string;
      readonly host: string;
      /** An IP address whose name is tried if the KDC does not know the host. */
      readonly address?: string;
    };

/** The steps of a login, in their order. */
export type HelperRequest =
  | { readonly step: 'start'; readonly server: ServerName; readonly principal?: string }
  | { readonly step: 'verify' | 'finish'; readonly token: string };

export interface HelperFailure {
  readonly kind: 'no-binding' | 'no-library' | 'gssapi';
  readonly text: string;
  /** The minor status of GSSAPI, which is an error code of Kerberos. */
  readonly code?: number;
}

export type HelperReply = { readonly token: string } | { readonly failure: HelperFailure };
