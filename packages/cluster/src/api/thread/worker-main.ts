/** The member's thread: it opens an ordinary member, and answers the application's thread. */
import { argument, callable, recordOf, syncFunction } from '@ds/internal';
import type { ReplicatedObjects } from '@ds/objects';
import type { Transport } from '@ds/transport';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import type { MergeFunction } from '../../interfaces/store.ts';
import { accessControls } from '../../member/access/access-control.ts';
import type { Tunnel } from '../../member/clients/client-tunnel.ts';
import { currentRings } from '../../member/membership/current-ring.ts';
import { serviceContexts } from '../../services/service-context.ts';
import { openInThisThread, TRANSPORT } from '../embedded/default-stack.ts';
import { serveClientLink } from './client-link.ts';
import { cloneError } from './cloned-errors.ts';
import { Calls, type Handler } from './cross-thread-calls.ts';
import { argumentsOf, type Forwarded, invoke } from './forward-method.ts';
import { objectsHandlers } from './objects-bridge.ts';
import { type LoadTools, OPERATE } from './operator-calls.ts';
import {
  currentInstant,
  type MemberState,
  type OpenRequest,
  type Ports,
  STORES_METHODS,
} from './thread-protocol.ts';
import { serveBridge } from './transport-bridge.ts';

/** The exports of `thread.module`. */
interface UserModule {
  readonly merges?: Readonly<Record<string, MergeFunction>>;
  readonly openTransport?: () => Transport | Promise<Transport>;
  readonly start?: (member: MemberHandle) => unknown;
}

const STATE_INTERVAL_MS = 100;

export function serveMember(ports: Ports, loadTools: LoadTools): void {
  const calls = new Calls(ports.calls);
  calls.serve({ open: (request: OpenRequest) => open(calls, ports, request, loadTools) });
}

async function open(
  calls: Calls,
  ports: Ports,
  request: OpenRequest,
  loadTools: LoadTools,
): Promise<number> {
  const { merges, openTransport, start } = await load(request.module);
  const onProblem = (problem: string): void => calls.notify('problem', problem);
  const transport = await openTransport?.();
  let member: MemberHandle | undefined;
  let tunnel: Tunnel | undefined;
  let stop: unknown;
  const close = async (): Promise<void> => {
    try {
      if (typeof stop === 'function') await stop();
    } finally {
      await Promise.resolve(member?.close()).finally(() => transport?.close());
    }
  };
  if (openTransport) argument('openCluster: the result of openTransport', transport, TRANSPORT);
  try {
    member = await openInThisThread(
      {
        ...request.options,
        transport,
        merges,
        onProblem,
        onAudit: request.wantsAudit ? (entry) => calls.notify('audit', entry) : undefined,
      },
      (opened) => (tunnel = opened),
    );
    stop = await start?.(member);
  } catch (error) {
    await close();
    throw error;
  }
  serveClientLink(ports.client, tunnel!, request.client);
  serveBridge(ports.transport, member.transport, onProblem);
  serveOpen(calls, ports, member, close);
  serveTools(calls, member, loadTools);
  // A transport without a limit may report Infinity, which the bridge rejects.
  return Math.min(member.transport.maxMessageBytes, Number.MAX_SAFE_INTEGER);
}

async function load(url: string | undefined): Promise<UserModule> {
  if (url === undefined) return {};
  const module: UserModule = await import(url);
  const { merges, openTransport, start } = module;
  if (merges === undefined && openTransport === undefined && start === undefined) {
    throw new TypeError(
      `openCluster: thread.module must export merges, openTransport or start, but ${url} has none of them`,
    );
  }
  const who = 'openCluster: the export of thread.module named';
  if (merges !== undefined) argument(`${who} merges`, merges, recordOf(syncFunction));
  if (openTransport !== undefined) argument(`${who} openTransport`, openTransport, callable);
  if (start !== undefined) argument(`${who} start`, start, callable);
  return module;
}

function serveOpen(
  calls: Calls,
  ports: Ports,
  member: MemberHandle,
  close: () => Promise<unknown>,
): void {
  const { node } = accessControls.get(member)!.parts;
  const objects = new Map<string, ReplicatedObjects>();
  const publish = (): void => ports.state.postMessage(stateOf(member, objects));
  // The thread is terminated after `close`, which ends this timer.
  setInterval(publish, STATE_INTERVAL_MS);
  // The node is in the middle of a step when it reports a change.
  node.onChange(() => queueMicrotask(publish));
  publish();

  /** The caller sees the state after its call as soon as that has ended. */
  const forwarded =
    (target: object, method: string): Handler =>
    (call: Forwarded, context) =>
      invoke<Promise<unknown>>(target, method, argumentsOf(call, context)).finally(publish);
  for (const method of Object.keys(STORES_METHODS)) {
    calls.serve({ [method]: forwarded(member.stores, method) });
  }
  calls.serve({
    ...objectsHandlers(calls, objects),
    add: forwarded(member, 'add'),
    remove: forwarded(member, 'remove'),
    objects: async (call: Forwarded, context) => {
      const store = await invoke<ReplicatedObjects>(member, 'objects', argumentsOf(call, context));
      objects.set(call.leading[0] as string, store);
      publish();
    },
    backup: () => calls.offer((signal) => member.backup({ signal })),
    lostWrites: (call: Forwarded) =>
      calls.offer((signal) => invoke(member.stores, 'lostWrites', argumentsOf(call, { signal }))),
    clearLostWrites: (store: string) => member.stores.clearLostWrites(store),
    ring: () => void member.ring(),
    close: async () => {
      await close().finally(publish);
    },
  });
}

function serveTools(calls: Calls, member: MemberHandle, loadTools: LoadTools): void {
  let tools: ReturnType<LoadTools> | undefined;
  calls.serve({
    [OPERATE]: async (request, context) => {
      tools ??= loadTools(member, calls);
      return (await tools)(request, context);
    },
  });
}

function stateOf(
  member: MemberHandle,
  objects: ReadonlyMap<string, ReplicatedObjects>,
): MemberState {
  const now = currentInstant();
  const { clock } = serviceContexts.get(member)!;
  const source = currentRings.get(member);
  const [ring, leftMs = 0] = [source?.current, source?.leftMs];
  const until = { monotonicMs: now.monotonicMs + leftMs, wallMs: now.wallMs + leftMs };
  const statuses = [...objects].map(([name, store]) => {
    const status = store.status();
    return [name, { ...status, repairError: cloneError(status.repairError) }] as const;
  });
  return {
    status: member.status(),
    members: member.members(),
    replicas: member.stores.localStatus(),
    agreedOffsetMs: clock.now() - now.monotonicMs,
    certainOffsetMs: clock.isInDoubt?.() ? undefined : now.wallMs - now.monotonicMs,
    dropped: member.transport.status().dropped,
    objects: new Map(statuses),
    ring: ring && { history: source!.history, until },
  };
}
