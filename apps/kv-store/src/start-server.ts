/**
 * A node on this operating system: its lock, its sockets, its files, in the order in which they
 * are taken and given back. What was taken is given back as well when a later step fails.
 */
import { readFileSync } from 'node:fs';
import { systemClock } from '@ds/clock';
import type { Lock } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { Certificate } from './certificate.ts';
import { watchFiles } from './file-watch.ts';
import { initialMembersOf } from './bootstrap.ts';
import { type HttpServer, openHttpServer } from './http.ts';
import { IsolatingTransport } from './isolating-transport.ts';
import type { KvNode } from './kv-node.ts';
import { openNodeConnections, shownAddress } from './node-connections.ts';
import { NodeLog } from './node-log.ts';
import { type BinaryServer, openBinaryServer } from './open-binary-server.ts';
import { openKvNode } from './open-kv-node.ts';
import { type ServerOptions, UsageError } from './server-options.ts';

export interface RunningServer {
  readonly url: string;
  /** Where binary clients connect, if they may. */
  readonly binaryUrl: string | undefined;
  /** A phrase about where other nodes connect; empty for a node on its own. */
  readonly peerAddress: string;
  /** Whether this node is part of a cluster, as far as it knows. */
  readonly isMember: boolean;
  /** Why this node no longer takes part, if so. */
  readonly failure: string | undefined;
  /** Whether this node was removed from its cluster. */
  readonly wasRemoved: boolean;
  /** Drops all messages from and to other nodes. */
  isolate(): void;
  rejoin(): void;
  /** Answers what is under way, hands leadership over, gives everything back. */
  close(options?: { readonly transfer?: boolean }): Promise<void>;
}

export async function startServer(options: ServerOptions): Promise<RunningServer> {
  const initialMembers = initialMembersOf(options);
  const { tokens } = options;
  const fileSystem = nodeFileSystem();
  const log = new NodeLog({ id: options.id, clock: systemClock, format: options.log });
  fileSystem.mkdir(options.data);
  const lock: Lock = fileSystem.lock(`${options.data}/lock`);
  const opened: (() => Promise<void> | void)[] = [() => lock.release()];
  const releaseAll = async (): Promise<void> => {
    for (const close of opened.reverse()) await close();
  };
  try {
    const certificate = options.certificate && new Certificate(options.certificate, log);
    opened.push(() => certificate?.close(), watchTokens(options, log));
    const members = (): readonly string[] => node?.raftStatus().members ?? [];
    let node: KvNode | undefined;
    const connections = await openNodeConnections(options, members, log, certificate);
    const transport = new IsolatingTransport(connections.transport);
    opened.push(connections.close, () => transport.close());
    const unfollow = log.follow(transport);
    opened.push(unfollow);
    node = await openKvNode({
      self: options.id,
      members: initialMembers,
      address: connections.address,
      clusterId: options.cluster,
      transport,
      clock: systemClock,
      fileSystem,
      directory: options.data,
      store: { engine: options.engine },
      quotaBytes: options.quotaBytes,
      raft: {
        electionTimeoutMs: options.electionTimeoutMs,
        heartbeatIntervalMs: Math.min(50, options.electionTimeoutMs / 5),
        leaseReads: options.leaseReads,
        snapshotEveryEntries: options.snapshotEntries,
        compactionTailEntries: Math.min(10_000, Math.floor(options.snapshotEntries / 2)),
        onProblem: (problem) => log.say('problem', problem),
      },
    });
    opened.push(() => node.close());
    checkListener(options, node.raftStatus().members);
    const clients = await openBinaryServer(options, { node, log, certificate });
    if (clients !== undefined) opened.push(() => clients.close());
    const http = await openHttpServer({
      node,
      clock: systemClock,
      ...options.http,
      certificate,
      authenticate: tokens && ((token) => tokens.known.ownerOf(token)?.revoked),
      facts: () => ({
        isolated: transport.isolated,
        pid: process.pid,
        problems: [...connections.problems(), ...problemOf(node)],
      }),
    });
    return running(options, { unfollow, transport, node, clients, http, releaseAll });
  } catch (error) {
    await releaseAll();
    throw error;
  }
}

/** A member that no other can reach would wait for a leader for ever. */
function checkListener({ id, data, listen }: ServerOptions, members: readonly string[]): void {
  const others = members.filter((member) => member !== id);
  if (listen !== undefined || others.length === 0) return;
  const text = `${data} belongs to a cluster with ${others.join(', ')}`;
  throw new UsageError(`${text}: start '${id}' with --listen and --key-file`);
}

interface Parts {
  /** Ends the log of what happens to the cluster: its own end is no news. */
  readonly unfollow: () => void;
  readonly transport: IsolatingTransport;
  readonly node: KvNode;
  readonly clients: BinaryServer | undefined;
  readonly http: HttpServer;
  /** Closes what is still open, and gives the lock back. */
  readonly releaseAll: () => Promise<void>;
}

function running({ listen }: ServerOptions, parts: Parts): RunningServer {
  const { unfollow, transport, node, clients, http, releaseAll: giveBack } = parts;
  let closing: Promise<void> | undefined;
  const close = async (transfer: boolean): Promise<void> => {
    // New connections are refused first; what is under way is answered while leadership moves.
    const httpClosed = http.close();
    unfollow();
    await node.close({ transfer });
    await httpClosed;
    await giveBack();
  };
  return {
    url: http.url,
    binaryUrl: clients?.url,
    peerAddress: listen === undefined ? '' : `nodes at ${shownAddress(listen)}, `,
    get isMember() {
      return node.raftStatus().members.length > 0;
    },
    get wasRemoved() {
      return node.wasRemoved;
    },
    get failure() {
      return node.failure;
    },
    isolate: () => transport.isolate(),
    rejoin: () => transport.rejoin(),
    close: ({ transfer = true } = {}) => {
      closing ??= close(transfer);
      return closing;
    },
  };
}

function problemOf(node: KvNode): string[] {
  const problems = [node.raftStatus().problem, node.parts.quota?.problem];
  return problems.filter((problem) => problem !== undefined);
}

/** Reads the tokens again when their file changes; the former ones stay if it makes no sense. */
export function watchTokens(
  { tokens }: Pick<ServerOptions, 'tokens'>,
  log: Pick<NodeLog, 'say'>,
): () => void {
  if (tokens === undefined) return () => {};
  const { file, known } = tokens;
  return watchFiles([file], () => {
    try {
      known.read(readFileSync(file, 'utf8'));
      log.say('tokens', `${file} was replaced: whoever it does not name any more is cut off`);
    } catch (error) {
      log.say('problem', `${file} cannot be used, so the former tokens stay: ${messageOf(error)}`);
    }
  });
}

function messageOf(error: unknown): string {
  return (error as Error).message;
}
