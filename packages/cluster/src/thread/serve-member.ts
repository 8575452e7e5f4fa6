/** The member's thread: it opens an ordinary member, and answers the application's thread. */
import { systemClock } from '@ds/clock';
import { argument, callable, recordOf, syncFunction } from '@ds/internal';
import type { ReplicatedObjects } from '@ds/objects';
import { accessControls } from '../access/access-control.ts';
import type { MemberHandle } from '../cluster.ts';
import { openInThisThread } from '../member/open-cluster.ts';
import { CurrentRing } from '../membership/current-ring.ts';
import type { MergeFunction } from '../stores/store.ts';
import { Calls, type Handler } from './calls.ts';
import { openLink, withLink } from './client-link.ts';
import { cloneError } from './cloned-errors.ts';
import { argumentsOf, type Forwarded, invoke } from './forwarding.ts';
import { objectsHandlers } from './objects-bridge.ts';
import {
  currentInstant,
  type MemberState,
  type OpenRequest,
  type Ports,
  STORES_METHODS,
} from './protocol.ts';
import { serveBridge } from './transport-bridge.ts';

/** The exports of `thread.module`. */
interface UserModule {
  readonly merges?: Readonly<Record<string, MergeFunction>>;
  readonly start?: (member: MemberHandle) => unknown;
}

const STATE_INTERVAL_MS = 100;

export function serveMember(ports: Ports): void {
  const calls = new Calls(ports.calls);
  calls.serve({ open: (request: OpenRequest) => open(calls, ports, request) });
}

async function open(calls: Calls, ports: Ports, request: OpenRequest): Promise<number> {
  const { options, client } = request;
  const { merges, start } = await load(request.module);
  const onProblem = (problem: string): void => calls.notify('problem', problem);
  const member = await openInThisThread(
    {
      ...options,
      merges,
      onProblem,
      onAudit: request.wantsAudit ? (entry) => calls.notify('audit', entry) : undefined,
    },
    (self, listener) => ({
      ...withLink(listener, openLink(ports.client, self, client), client),
      addressOf: (node) => listener?.addressOf?.(node),
    }),
  );
  let stop: unknown;
  try {
    stop = await start?.(member);
  } catch (error) {
    await member.close();
    throw error;
  }
  serveBridge(ports.transport, member.transport, onProblem);
  serveOpen(calls, ports, member, async () => typeof stop === 'function' && stop());
  return member.transport.maxMessageBytes;
}

async function load(url: string | undefined): Promise<UserModule> {
  if (url === undefined) return {};
  const { merges, start }: UserModule = await import(url);
  if (merges === undefined && start === undefined) {
    throw new TypeError(
      `openCluster: thread.module must export merges or start, but ${url} has neither`,
    );
  }
  const who = 'openCluster: the export of thread.module named';
  if (merges !== undefined) argument(`${who} merges`, merges, recordOf(syncFunction));
  if (start !== undefined) argument(`${who} start`, start, callable);
  return { ...(merges && { merges }), ...(start && { start }) };
}

function serveOpen(
  calls: Calls,
  ports: Ports,
  member: MemberHandle,
  stop: () => Promise<unknown>,
): void {
  const { node, machine } = accessControls.get(member)!.parts;
  const objects = new Map<string, ReplicatedObjects>();
  let ring: CurrentRing | undefined;
  const publish = (): void => ports.state.postMessage(stateOf(member, objects, ring));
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
    ring: () => {
      ring ??= new CurrentRing({ node, machine, clock: systemClock });
    },
    close: async () => {
      ring?.close();
      await stop()
        .finally(() => member.close())
        .finally(publish);
    },
  });
}

function stateOf(
  member: MemberHandle,
  objects: ReadonlyMap<string, ReplicatedObjects>,
  source: CurrentRing | undefined,
): MemberState {
  const now = currentInstant();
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
    dropped: member.transport.status().dropped,
    objects: new Map(statuses),
    ring: ring && { epoch: ring.epoch, nodes: ring.nodes.map(({ id }) => id), until },
  };
}
