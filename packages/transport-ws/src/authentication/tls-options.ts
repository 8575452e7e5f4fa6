/** TLS options for outbound connections, and their conversion to the types that Node accepts. */

/** TLS settings for dialling `wss://`, all in PEM. */
export interface DialTls {
  /** CA certificates to trust. @default Node's trust store */
  readonly ca?: string | Uint8Array;
  /** Client certificate for mutual TLS. */
  readonly cert?: string | Uint8Array;
  /** The private key of `cert`. */
  readonly key?: string | Uint8Array;
}

export function pemOf(tls: DialTls): Record<string, string | Buffer> {
  const given = Object.entries(tls).filter(([, pem]) => pem !== undefined);
  return Object.fromEntries(
    given.map(([name, pem]) => [name, typeof pem === 'string' ? pem : Buffer.from(pem)]),
  );
}
