/**
 * Whether a request has arrived on a connection whose certificate is not valid for its host.
 *
 * RFC 9110, 7.4 rejects all of them. By default the gateway rejects only those that would get a valid
 * certificate on a new connection. The other clients have chosen to trust this server by their own
 * means, as a health check by IP address does, and nginx serves them too.
 */
import type { X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { hostOf } from '../http/framing.ts';
import { hostnameOf } from '../http/route-table.ts';
import { hostOfTarget } from '../http/target.ts';
import type { HostCertificates } from './host-certificates.ts';

export interface ServedCertificates {
  /** Undefined without TLS. */
  readonly byDefault: X509Certificate | undefined;
  readonly further: HostCertificates | undefined;
  /** The setting `strictHosts`. */
  readonly isStrict: boolean;
}

export function isMisdirected(
  request: IncomingMessage,
  { byDefault, further, isStrict }: ServedCertificates,
): boolean {
  if (!byDefault || !(isStrict || further?.size)) return false;
  const { servername } = request.socket as TLSSocket & { servername?: string | false };
  const host = hostnameOf(hostOfTarget(request.url!) ?? hostOf(request) ?? '');
  // A client that has named no host (SNI) would name none on a new connection either.
  if (!isStrict && (!servername || host === servername)) return false;
  const certificateFor = (name: string): X509Certificate => further?.leafFor(name) ?? byDefault;
  if (isValidFor(certificateFor(servername || ''), host)) return false;
  return isStrict || (!isAddress(host) && isValidFor(certificateFor(host), host));
}

function isValidFor(certificate: X509Certificate, host: string): boolean {
  if (isAddress(host)) return certificate.checkIP(withoutBrackets(host)) !== undefined;
  // `checkHost` throws for some names, and takes a leading dot for "any subdomain".
  return /^[\w-][\w.-]*$/.test(host) && certificate.checkHost(host) !== undefined;
}

/** `checkIP` throws for an address with a zone. */
function isAddress(host: string): boolean {
  return isIP(withoutBrackets(host)) !== 0 && !host.includes('%');
}

function withoutBrackets(host: string): string {
  return host.startsWith('[') ? host.slice(1, -1) : host;
}
