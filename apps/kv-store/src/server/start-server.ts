/**
 * Starts a node on the real operating system. The directory lock, sockets and files are acquired in
 * order and released in reverse, also if a later step fails.
 */

import { readFileSync } from 'node:fs';
import { systemClock } from '@ds/clock';
import { decodeTextFile } from '@ds/internal';
import type { Lock } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { UsageError } from '../errors.ts';
import { openHttpServer } from '../http/listener.ts';
import type { KvNode } from '../node/kv-node.ts';
import { openKvNode } from '../node/open-kv-node.ts';
import { foundingOf, inFlags } from './bootstrap.ts';
import { Certificate } from './certificate.ts';
import { ClientUrls } from './client-urls.ts';
import { watchFiles } from './file-watch.ts';
import { IsolatingTransport } from './isolating-transport.ts';
import { openNodeConnections, shownAddress } from './node-connections.ts';
import { NodeLog } from './node-log.ts';
import { openBinaryServer } from './open-binary-server.ts';
import type { ServerOptions } from './server-options.ts';
import { parseTokenFile } from './token-file.ts';

export interface RunningServer {
  readonly url: string;
  /** The binary clients' URL, if enabled. */
  readonly binaryUrl: string | undefined;
  /** The peer address as a phrase for the startup line; empty for a standalone node. */
  readonly peerAddress: string;
  readonly node: KvNode;
  /** The transport between nodes, which can be cut off. */
  readonly transport: IsolatingTransport;
  /** Drains in-flight requests, transfers leadership and releases all resources. */
  close(options?: { readonly transfer?: boolean }): Promise<void>;
}

export async function startServer(options: ServerOptions): Promise<RunningServer> {
  const founding = await foundingOf(options);
  const { tokens } = options;
  const fileSystem = nodeFileSystem();
  const log = new NodeLog({ id: options.id, clock: systemClock, format: options.log });
  fileSystem.mkdir(options.data);
  const lock: Lock = fileSystem.lock(`${options.data}/lock`);
  await using opened = new AsyncDisposableStack();
  opened.defer(() => lock.release());
  const certificate = options.certificate && new Certificate(options.certificate, log);
  opened.defer(() => certificate?.close());
  opened.defer(watchTokens(options, log));
  const members = (): readonly string[] => node?.raftStatus().members ?? [];
  let node: KvNode | undefined;
  const connections = await openNodeConnections(options, members, log, certificate);
  const transport = new IsolatingTransport(connections.transport);
  opened.defer(connections.close);
  opened.defer(() => transport.close());
  const unfollow = log.follow(transport);
  opened.defer(unfollow);
  node = await openKvNode({
    self: options.id,
    members: founding.members,
    address: connections.address,
    clusterId: options.cluster,
    transport,
    clock: systemClock,
    fileSystem,
    directory: options.data,
    store: { engine: options.engine },
    quotaBytes: options.quotaBytes,
    raft: {
      bootstrap: founding.bootstrap,
      electionTimeoutMs: options.electionTimeoutMs,
      heartbeatIntervalMs: Math.min(50, options.electionTimeoutMs / 5),
      leaseReads: options.leaseReads,
      snapshotEveryEntries: options.snapshotEntries,
      compactionTailEntries: Math.min(10_000, Math.floor(options.snapshotEntries / 2)),
      onProblem: (problem) => log.say('problem', inFlags(problem)),
    },
  });
  opened.defer(() => node.close());
  checkListener(options, node.raftStatus().members);
  const urls = new ClientUrls(node);
  const clients = await openBinaryServer(options, { node, log, certificate, urls });
  if (clients !== undefined) opened.defer(() => clients.close());
  const http = await openHttpServer({
    node,
    clock: systemClock,
    ...options.http,
    certificate,
    authenticate: tokens && ((token) => tokens.known.ownerOf(token)?.until),
    facts: () => ({
      isolated: transport.isolated,
      pid: process.pid,
      problems: [...connections.problems(), ...problemOf(node)],
      directory: urls.directory('http'),
    }),
  });
  opened.defer(urls.exchange({ http: http.url, binary: clients?.url }, connections.address));
  const parts = opened.move();
  let closing: Promise<void> | undefined;
  const close = async (transfer: boolean): Promise<void> => {
    // Stop accepting connections first; in-flight requests complete during the leadership transfer.
    const httpClosed = http.close();
    // The shutdown must not log lost connections.
    unfollow();
    await node.close({ transfer });
    await httpClosed;
    await parts.disposeAsync();
  };
  return {
    url: http.url,
    binaryUrl: clients?.url,
    peerAddress: options.listen === undefined ? '' : `nodes at ${shownAddress(options.listen)}, `,
    node,
    transport,
    close: ({ transfer = true } = {}) => (closing ??= close(transfer)),
  };
}

/** A member of a multi-node cluster without a peer listener would never find a leader. */
function checkListener({ id, data, listen }: ServerOptions, members: readonly string[]): void {
  const others = members.filter((member) => member !== id);
  if (listen !== undefined || others.length === 0) return;
  const text = `${data} belongs to a cluster with ${others.join(', ')}`;
  throw new UsageError(`${text}: start '${id}' with --listen and --key-file`);
}

function problemOf(node: KvNode): string[] {
  const problems = [node.raftStatus().problem, node.parts.quota?.problem];
  return problems.filter((problem) => problem !== undefined).map(inFlags);
}

/** Reloads the token file when it changes. If it is invalid, the previous tokens stay in use. */
export function watchTokens(
  { tokens }: Pick<ServerOptions, 'tokens'>,
  log: Pick<NodeLog, 'say'>,
): () => void {
  if (tokens === undefined) return () => {};
  const { file, known } = tokens;
  return watchFiles([file], () => {
    try {
      known.replace(parseTokenFile(decodeTextFile(readFileSync(file))));
      log.say('tokens', `${file} was replaced: tokens that it no longer lists are revoked`);
    } catch (error) {
      log.say(
        'problem',
        `${file} is unusable, so the previous tokens stay in use: ${messageOf(error)}`,
      );
    }
  });
}

function messageOf(error: unknown): string {
  return (error as Error).message;
}
