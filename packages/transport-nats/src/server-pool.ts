/**
 * Decides which server a NATS client dials next, and which name its certificate must have.
 *
 * The state outlives each client, so that a replacement can reach the servers that the NATS cluster
 * advertised, and tries the server that failed last.
 */
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import type {
  NatsConnection,
  NodeConnectionOptions,
  Server,
  ServerInfo,
} from '@nats-io/transport-node';
import type { ResolvedOptions } from './options.ts';

type Choice = ReturnType<NonNullable<NodeConnectionOptions['reconnectToServer']>>;

export class ServerPool {
  readonly #options: ResolvedOptions;
  #advertised: readonly string[] = [];
  /** The `host:port` to try only when no other server is left. */
  #failed: string | undefined;
  /** The last DNS name that led to a server. */
  #dnsName: string | undefined;

  constructor(options: ResolvedOptions) {
    this.#options = options;
  }

  /** The options for one new client. */
  clientOptions(): NodeConnectionOptions {
    const { servers, connect } = this.#options;
    const configured = servers.map((address) => address.replace(/^\w+:\/\/|\/$/g, ''));
    let expectedName = '';
    // Check the certificate against the right name ourselves. When the NATS client dials an IP
    // address, it passes no name to Node's TLS, which then expects `localhost`.
    const verify = {
      checkServerIdentity: (_: string, certificate: PeerCertificate) =>
        checkServerIdentity(expectedName, certificate),
    };
    const { tls } = connect;
    return {
      servers: [...servers, ...this.#advertised.filter((each) => !configured.includes(each))],
      reconnectToServer: (pool, info) => {
        const choice = this.#choose(pool, info) ?? pool[0]!;
        expectedName = this.#nameOf('server' in choice ? choice.server : choice);
        return choice;
      },
      ...(tls && !tls.servername && !tls.host && { tls: { ...verify, ...tls } }),
    };
  }

  /** Call when `client` has connected, and when its server advertises other servers. */
  update(client: NatsConnection): void {
    if (client.info === undefined) return;
    this.#failed = undefined;
    if (!this.#options.connect.ignoreClusterUpdates) {
      this.#advertised = client.info.connect_urls ?? [];
    }
    const current = client.getServers().find(({ listen }) => listen === client.getServer());
    if (current !== undefined && isIP(current.hostname) === 0) this.#dnsName = current.hostname;
  }

  /** An unresponsive server would delay each attempt by the whole connect timeout. */
  avoid(server: string): void {
    this.#failed = server;
  }

  #choose(pool: readonly Server[], info: ServerInfo | null): Choice {
    const given = this.#options.connect.reconnectToServer?.(pool, info);
    return given ?? pool.find(({ listen }) => listen !== this.#failed) ?? null;
  }

  /**
   * The name that a server's certificate must have. For an IP address that the NATS cluster
   * advertised, it is the last DNS name that led to a server, as in the NATS client.
   */
  #nameOf({ hostname, src }: Server): string {
    const isAdvertisedIp = isIP(hostname) !== 0 && !this.#options.servers.includes(src);
    return isAdvertisedIp ? (this.#dnsName ?? hostname) : hostname;
  }
}
