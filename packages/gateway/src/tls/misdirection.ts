/**
 * Whether a request has arrived on a connection whose certificate is not valid for its host.
 *
 * RFC 9110, 7.4 rejects all of them, but the gateway does so only with `strictHosts`. A CDN or load
 * balancer sends the requests for many hosts over connections that it opened under one name, and a
 * health check names an IP address. Neither would repeat a request after a 421.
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
  if (!byDefault || !isStrict) return false;
  const { servername } = request.socket as TLSSocket & { servername?: string | false };
  const host = hostnameOf(hostOfTarget(request.url!) ?? hostOf(request) ?? '');
  return !isValidFor(further?.leafFor(servername || '') ?? byDefault, host);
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
