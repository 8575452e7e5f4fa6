/**
 * Five members and a client, each a process in a network namespace of its own, under one fault after
 * another. It measures the longest wait of the callers that still reach a majority, and finally
 * checks that the store's history is linearizable. launch.ts starts it.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkLinearizability, majoritiesRing, registerModel } from '@ds/sim';
import { Lan } from './lan.ts';
import type { FaultName, FaultReport, RunOptions, RunReport } from './launch.ts';
import { type Attempt, hostMs, KINDS, type Kind, type Message, runNode } from './node.ts';

const MEMBERS = ['a', 'b', 'c', 'd', 'e'];
const CLIENT = 'client';
const NODES = [...MEMBERS, CLIENT];
const DELAY_MS = 150;
/** Far beyond any failover, also on a busy machine. */
const STALLED_MS = 90_000;

interface Node {
  readonly name: string;
  readonly process: ChildProcess;
  /** By kind and start time. */
  readonly attempts: Map<string, Attempt>;
  leads: boolean;
}

/** Each returns the node that it cuts off from the majority, if any. */
const FAULTS: Record<FaultName, (lan: Lan, leader: Node, others: string[]) => Node | undefined> = {
  'silent-leader'(lan, leader, others) {
    lan.drop([...others, CLIENT].flatMap((id) => bothWays(leader.name, id)));
    return leader;
  },
  'paused-leader'(_lan, leader) {
    leader.process.kill('SIGSTOP');
    return leader;
  },
  'broken-link': (lan, { name }, [other]) => void lan.drop(bothWays(name, other!)),
  'one-way-link': (lan, { name }, others) => void lan.drop([[name, others.at(-1)!]]),
  ring: (lan) => void lan.drop(majoritiesRing(MEMBERS).cut),
  'distant-leader': (lan, { name }) => void lan.delay(name),
};

function bothWays(one: string, other: string): [string, string][] {
  return [
    [one, other],
    [other, one],
  ];
}

async function start(lan: Lan, name: string, directory: string): Promise<Node> {
  const child = spawn('unshare', ['--net', process.execPath, process.argv[1]!, 'node'], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  const node: Node = { name, process: child, attempts: new Map(), leads: false };
  child.on('exit', (code, signal) => {
    throw new Error(`'${name}' died: ${code ?? signal}`);
  });
  child.on('message', (message: Message) => {
    if (message === 'started') return;
    if ('leads' in message) node.leads = message.leads;
    else node.attempts.set(`${message.attempt.kind} ${message.attempt.startMs}`, message.attempt);
  });
  await once(child, 'message');
  lan.connect(name, child.pid!);
  const members = Object.fromEntries(MEMBERS.map((id) => [id, `ws://${lan.addressOf(id)}:7100`]));
  child.send({ self: name, directory: join(directory, name), members });
  return node;
}

async function until(what: () => string, holds: () => boolean): Promise<void> {
  for (const endMs = hostMs() + STALLED_MS; !holds(); await sleep(50)) {
    if (hostMs() > endMs) throw new Error(`after ${STALLED_MS} ms, still waiting for ${what()}`);
  }
}

/** Waits until each node has completed each kind of call, in an attempt that starts from now on. */
async function progressOf(nodes: readonly Node[]): Promise<void> {
  const sinceMs = hostMs();
  const stuck = (): string[] =>
    nodes.flatMap(({ name, attempts }) => {
      const done = [...attempts.values()].filter((each) => each.endMs && each.startMs > sinceMs);
      return KINDS.filter((kind) => !done.some((each) => each.kind === kind)).map(
        (kind) => `${kind} on ${name}`,
      );
    });
  await until(
    () => stuck().join(', '),
    () => stuck().length === 0,
  );
}

/** Of the calls that ended since `sinceMs`: the time from the first attempt to the success. */
function longestWaitMs(nodes: readonly Node[], kind: Kind, sinceMs: number): number {
  let longestMs = 0;
  for (const { attempts } of nodes) {
    let firstMs: number | undefined;
    for (const { startMs, endMs } of [...attempts.values()].filter((each) => each.kind === kind)) {
      firstMs ??= startMs;
      if (endMs === undefined) continue;
      if (endMs > sinceMs) longestMs = Math.max(longestMs, endMs - firstMs);
      firstMs = undefined;
    }
  }
  return Math.round(longestMs);
}

/** A fault lasts until every caller that reaches a majority has been served during it. */
async function inject(
  lan: Lan,
  nodes: Node[],
  fault: FaultName,
  seconds: number,
): Promise<FaultReport> {
  await progressOf(nodes);
  await until(
    () => 'one leader',
    () => nodes.filter(({ leads }) => leads).length === 1,
  );
  const leader = nodes.find(({ leads }) => leads)!;
  const sinceMs = hostMs();
  const cutOff = FAULTS[fault](
    lan,
    leader,
    MEMBERS.filter((id) => id !== leader.name),
  );
  const served = nodes.filter((node) => node !== cutOff);
  await sleep(seconds * 1_000);
  await progressOf(served);
  const waitsOf = (callers: Node[]): Record<Kind, number> => {
    const [put, get, lock] = KINDS.map((kind) => longestWaitMs(callers, kind, sinceMs));
    return { put: put!, get: get!, lock: lock! };
  };
  const report = {
    fault,
    members: waitsOf(served.slice(0, -1)),
    client: waitsOf(served.slice(-1)),
  };
  lan.heal();
  leader.process.kill('SIGCONT');
  return report;
}

/** A put without an answer stays open: it may take effect at any later time. */
function checkHistory(nodes: readonly Node[]): number {
  const history = nodes
    .flatMap(({ attempts }) => [...attempts.values()])
    .filter(({ kind, endMs }) => kind === 'put' || (kind === 'get' && endMs !== undefined))
    .map(({ kind, value, startMs, endMs }) => ({
      input: kind === 'put' ? ({ kind: 'write', value } as const) : ({ kind: 'read' } as const),
      output: endMs === undefined ? undefined : kind === 'put' ? {} : { value },
      callAt: startMs,
      returnAt: endMs,
    }));
  const { verdict, violation } = checkLinearizability(registerModel(), history);
  if (verdict !== 'linearizable')
    throw new Error(`the history is ${verdict}: ${violation?.message}`);
  return history.length;
}

async function main(directory: string, { faults, seconds }: RunOptions): Promise<RunReport> {
  const lan = new Lan(NODES);
  await lan.addDelayLine(directory, DELAY_MS);
  const nodes = await Promise.all(MEMBERS.map((name) => start(lan, name, directory)));
  await progressOf(nodes);
  nodes.push(await start(lan, CLIENT, directory));
  const reports: FaultReport[] = [];
  for (const fault of faults) reports.push(await inject(lan, nodes, fault, seconds));
  await progressOf(nodes);
  return { faults: reports, operations: checkHistory(nodes) };
}

if (process.argv[2] === 'node') await runNode();
else {
  const report = await main(process.argv[2]!, JSON.parse(process.argv[3]!));
  // As the first process of its PID namespace, it takes all others with it.
  process.stdout.write(JSON.stringify(report), () => process.exit());
}
