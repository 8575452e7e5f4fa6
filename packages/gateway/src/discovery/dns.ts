/** Finds backends through A and AAAA records, or SRV records (RFC 2782). */
import { lookup, Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { Backend } from '../backends/backend.ts';
import { addressOf } from '../settings/service-sources.ts';

/** A backend that is used only while all those with a lower `priority` fail their checks. */
export interface Candidate extends Backend {
  readonly priority?: number;
}

/** Whether an error is the answer that a name does not exist, or has no such records. */
export function isAbsent(error: unknown): boolean {
  return ['ENOTFOUND', 'ENODATA'].includes(Object(error).code);
}

export class DnsClient {
  readonly #resolver = new Resolver({ timeout: 1_000, tries: 2 });
  readonly #usesSystem: boolean;

  /** @param servers the name servers, or undefined for the system's configuration */
  constructor(servers: readonly string[] | undefined) {
    this.#usesSystem = servers === undefined;
    if (servers) this.#resolver.setServers(servers);
  }

  /** One backend for each IP address of the URL's host. */
  async hosts(name: string): Promise<Candidate[]> {
    const url = new URL(name.trim());
    const port = url.port && `:${url.port}`;
    return (await this.#addresses(url.hostname)).map((ip) => ({
      address: addressOf(`${url.protocol}//${ip.includes(':') ? `[${ip}]` : ip}${port}`)!,
      host: url.host,
    }));
  }

  /** Rejects if the records, or all of their targets, cannot be resolved. */
  async services(name: string): Promise<Candidate[]> {
    const { protocol, hostname } = new URL(name.trim());
    const records = await this.#resolver.resolveSrv(hostname);
    // The target `.` says that the service is not offered.
    const offered = records.filter((record) => !/^\.?$/.test(record.name));
    const targets = offered.map(async ({ name: target, port, weight, priority }) => {
      const hosts = await this.hosts(`${protocol}//${target}:${port}`);
      // A weight of 0 means rarely rather than never.
      return hosts.map((host) => ({ ...host, priority, weight: weight || 0.01 }));
    });
    const results = await Promise.allSettled(targets);
    const found = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
    const errors = results.flatMap((result) =>
      result.status === 'rejected' ? [result.reason] : [],
    );
    if (found.length > 0 || errors.length === 0) return found;
    // The service is absent only if all of its targets are.
    throw errors.find((error) => !isAbsent(error)) ?? errors[0];
  }

  close(): void {
    this.#resolver.cancel();
  }

  /** IPv6 addresses count only without IPv4 ones, or a dual-stack host would get two shares. */
  async #addresses(hostname: string): Promise<string[]> {
    const literal = hostname.replace(/^\[|\]$/g, '');
    if (isIP(literal)) return [literal];
    if (this.#usesSystem) {
      // Unlike the resolver, this knows search domains and the hosts file.
      const all = await lookup(hostname, { all: true });
      const v4 = all.filter(({ family }) => family === 4);
      return (v4.length > 0 ? v4 : all).map(({ address }) => address);
    }
    return this.#resolver.resolve4(hostname).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENODATA') throw error;
      return this.#resolver.resolve6(hostname);
    });
  }
}
