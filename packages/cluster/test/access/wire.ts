/** A client that writes its requests by hand, and keeps everything that the members answer. */
import { systemClock } from '@ds/clock';
import { byteString } from '@ds/internal';
import type { Guarantees, Kv } from '@ds/kv';
import { createRemoteKv } from '@ds/kv/internal';
import { Requests, type Transport } from '@ds/transport';
import { openClientTransport } from '@ds/transport-ws';
// @boundaries-ignore these tests write the wire format by hand
import { Network } from '../../../raft-store/src/coordinator/network.ts';
// @boundaries-ignore these tests write the wire format by hand
import { Decoder, encode, NOTHING } from '../../../raft-store/src/format/codec.ts';
// @boundaries-ignore these tests write the wire format by hand
import type { Reply, RequestKind } from '../../../raft-store/src/format/messages.ts';
// @boundaries-ignore these tests write the wire format by hand
import { type Operation, writeOperation } from '../../../raft-store/src/format/operations.ts';
import { identityOf, idOfToken } from '../../src/member/access/token-format.ts';
import { CLIENT, clientUrl } from '../../src/member/clients/client-listener.ts';
import { pause } from '../../src/member/polling.ts';
import { view } from '../../src/member/transport-view.ts';

export interface Tag {
  readonly session: number;
  readonly sequence: number;
}

const WAIT_MS = 60_000;
let serial = 0;

export class WireClient implements AsyncDisposable {
  readonly transport: Transport;
  /** Every text and byte string that has arrived. */
  readonly received: string[] = [];
  readonly #own: Transport;
  readonly #member: string;
  readonly #requests = new Map<string, Requests<unknown, unknown>>();
  readonly #network: Network;
  #sequence = 0;

  /** It connects to one member, which relays what it cannot serve. */
  static async connect(
    member: string,
    address: string,
    token: string,
    storeId: string,
  ): Promise<WireClient> {
    const id = idOfToken(token);
    const transport = openClientTransport({
      self: `${id ? identityOf(id) : CLIENT}/wire-${++serial}`,
      nodes: { [member]: clientUrl(address) },
      token,
      onProblem: () => {},
    });
    await new Promise((resolve) => transport.onPeer(resolve));
    return new WireClient(transport, member, storeId);
  }

  private constructor(own: Transport, member: string, storeId: string) {
    const keep = (plain: unknown): void => {
      if (Array.isArray(plain)) plain.forEach(keep);
      else this.received.push(plain instanceof Uint8Array ? byteString(plain) : `${plain}`);
    };
    this.#own = own;
    this.#member = member;
    this.transport = view(own, (name, decode) =>
      own.channel(name, (plain) => {
        keep(plain);
        return decode(plain);
      }),
    );
    const endpoint = {
      transport: this.transport,
      clock: systemClock,
      random: Math.random,
      storeId,
    };
    const directory = { servers: () => [member], local: () => undefined, refresh: () => {} };
    this.#network = new Network(endpoint, directory);
  }

  request(name: string, body: unknown): Promise<unknown> {
    const same = (plain: unknown): unknown => plain;
    const options = { name, clock: systemClock, decodeRequest: same, decodeResponse: same };
    const requests =
      this.#requests.get(name) ?? new Requests({ ...options, transport: this.transport });
    this.#requests.set(name, requests);
    return requests.request(this.#member, body, { timeoutMs: WAIT_MS });
  }

  /** A request to the cluster's own group, in the fields of raft/src/clients/client-protocol.ts. */
  async raft(...fields: unknown[]): Promise<[kind: string, value: unknown]> {
    for (const signal = AbortSignal.timeout(WAIT_MS); ; await pause(systemClock, signal)) {
      const [, kind, value] = (await this.request('raft-client', [0, ...fields])) as string[];
      if (!['not-leader', 'uncertain', 'overloaded'].includes(kind!)) return [kind!, value];
    }
  }

  async raftTag(): Promise<Tag> {
    return { session: (await this.raft(0))[1] as number, sequence: 1 };
  }

  async propose(command: Uint8Array, given?: Tag): Promise<[kind: string, value: unknown]> {
    const { session, sequence } = given ?? (await this.raftTag());
    return this.raft(1, command, session, sequence, 0);
  }

  async shard(shard: number, kind: RequestKind, body: Uint8Array): Promise<Reply> {
    for (const signal = AbortSignal.timeout(WAIT_MS); ; await pause(systemClock, signal)) {
      const reply = await this.#network.send(this.#member, shard, kind, body, true);
      if (reply.status !== 'redirect' && reply.status !== 'uncertain') return reply;
    }
  }

  async shardTag(shard: number): Promise<Tag> {
    const { status, body } = await this.shard(shard, 'session', NOTHING);
    return { session: status === 'ok' ? new Decoder(body).integer() : 1, sequence: 1 };
  }

  async apply(shard: number, operation: Operation, given?: Tag): Promise<Reply> {
    const { session, sequence } = given ?? (await this.shardTag(shard));
    const body = encode((out) => {
      for (const number of [session, sequence, 0, 0]) out.integer(number);
      out.list([operation], writeOperation);
    }, undefined);
    return this.shard(shard, 'apply', body);
  }

  /** An id of a transaction, as the coordinator of `owner` would choose it. */
  transactionId(owner: string): string {
    return `0000000${owner}${`${serial}`.padStart(10, '0')}_${++this.#sequence}`;
  }

  kv(name: string, guarantees: Guarantees): Kv {
    return createRemoteKv({
      transport: this.transport,
      name,
      guarantees,
      servers: () => [this.#member],
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#network.close();
    for (const requests of this.#requests.values()) requests.close();
    await this.#own.close();
  }
}
