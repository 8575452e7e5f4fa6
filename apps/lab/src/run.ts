/**
 * Runs a plan: the workload with its faults, a repair of all faults, recovery, and the checkers.
 *
 * Invariant: faults and calls are injected between events, and are not scheduled beforehand. So a
 * new one leaves the run before it unchanged, and a script equals the list of faults that it injected.
 */
import { SimulationError, type TraceEvent, type World } from '@ds/sim';
import { fieldsOf } from './contents.ts';
import {
  type Action,
  CLOCKS,
  conditionsAt,
  DISKS,
  describeAction,
  type Fault,
  isRepair,
  linkName,
} from './faults.ts';
import type { Call, Plan } from './link.ts';
import type { Check, Message, Recording } from './recording.ts';
import { SCENARIOS } from './scenarios/index.ts';
import { type Director, type Setup, Stage } from './stage.ts';

const MIN_RECOVERY_MS = 1_000;
const MAX_RECOVERY_MS = 60_000;

export interface RunOptions {
  /** Without it, the recording has no views and messages. @default true */
  readonly isRecorded?: boolean;
  readonly onWorld?: (world: World) => void;
}

export async function runPlan(plan: Plan, options: RunOptions = {}): Promise<Recording> {
  const scenario = await SCENARIOS[plan.scenario]();
  const stage = new Stage(plan, options.isRecorded ?? true);
  const { world } = stage;
  options.onWorld?.(world);
  const setup = scenario(stage);
  const injector = new Injector(stage, setup);
  let checks: Check[];
  try {
    if (plan.faults === undefined) await setup.script(injector.director);
    for (const fault of plan.faults ?? []) await injector.injectAt(fault.atMs, fault);
    await injector.repair();
    const recovery = await recover(world, setup);
    checks = [...setup.checks(), recovery];
  } catch (error) {
    if (!(error instanceof SimulationError)) throw error;
    checks = [{ property: error.property ?? 'No node fails', holds: false, detail: error.message }];
  }
  const endMs = Math.ceil(world.now);
  return {
    plan: { ...plan, faults: plan.faults ?? injector.faults },
    endMs,
    views: stage.views,
    messages: messagesOf(world.trace, setup),
    notes: stage.notes,
    checks,
    events: world.counts().events,
    traceHash: world.traceHash(),
  };
}

async function recover(world: World, setup: Setup): Promise<Check> {
  await world.runFor(MIN_RECOVERY_MS);
  const holds = await world.reaches(() => setup.isSettled(), { withinMs: MAX_RECOVERY_MS });
  const detail = holds
    ? 'The cluster recovers once the faults are repaired.'
    : `The cluster has not recovered ${MAX_RECOVERY_MS / 1_000} s after the repair.`;
  return { property: 'Liveness', holds, detail };
}

class Injector {
  readonly faults: Fault[] = [];
  readonly director: Director = {
    wait: (ms) => this.#runTo(this.#stage.world.now + ms),
    until: (holds) => this.#runTo(this.#stage.info.repairMs, holds),
    inject: (action) => this.injectAt(Math.ceil(this.#stage.world.now), action),
  };
  readonly #stage: Stage;
  readonly #setup: Setup;
  /** The calls that have not been sent yet. */
  readonly #calls: Call[];

  constructor(stage: Stage, setup: Setup) {
    this.#stage = stage;
    this.#setup = setup;
    this.#calls = [...(stage.plan.calls ?? [])];
  }

  async injectAt(atMs: number, action: Action): Promise<void> {
    await this.#runTo(atMs);
    if (this.#stage.isRepaired) return;
    this.faults.push({ ...action, atMs });
    const tone = isRepair(action) ? 'good' : 'bad';
    this.#stage.note('fault', action.node, describeAction(action), tone);
    this.#change(this.faults.slice(0, -1), this.faults);
  }

  async repair(): Promise<void> {
    await this.#runTo(this.#stage.info.repairMs);
    this.#stage.note('fault', undefined, 'Every fault is repaired, for the final checks', 'good');
    this.#change(this.faults, []);
  }

  /** Runs up to `atMs`, or until `holds` returns true, and sends the calls that are due earlier. */
  async #runTo(atMs: number, holds: () => boolean = () => false): Promise<void> {
    const { world, info } = this.#stage;
    const endMs = Math.min(atMs, info.repairMs);
    const reaches = (byMs: number) => world.reaches(holds, { withinMs: byMs - world.now });
    for (let call = this.#calls[0]; call && call.atMs < endMs; call = this.#calls[0]) {
      if (await reaches(call.atMs)) return;
      this.#calls.shift();
      this.#send(call);
    }
    await reaches(endMs);
  }

  #send({ name, node }: Call): void {
    const { world } = this.#stage;
    world.record('call', name, node);
    if (world.node(node).state === 'running') world.after(0, () => this.#setup.call?.(node, name));
    else this.#stage.note('protocol', node, `${node} is not running, so the request fails`, 'warn');
  }

  /** Takes the world from the conditions after one list of faults to those after another. */
  #change(from: readonly Fault[], to: readonly Fault[]): void {
    const { world, info } = this.#stage;
    const before = conditionsAt(info, from, info.repairMs - 1);
    const after = conditionsAt(info, to, info.repairMs - 1);
    for (const { id, clock, disk } of world.nodes) {
      const setting = after.clocks.get(id);
      if (setting !== before.clocks.get(id)) {
        const { offsetMs, driftPpm } = CLOCKS[setting ?? 'correct'];
        clock.setDrift(driftPpm);
        // Cancels the error that an earlier drift has accumulated.
        clock.setOffset(offsetMs + world.now - clock.elapsedMs);
        world.record('clock', setting, id);
      }
      const [oldDisk = 'healthy', newDisk = 'healthy'] = [
        before.disks.get(id),
        after.disks.get(id),
      ];
      if (newDisk !== oldDisk) {
        disk.configure(DISKS[newDisk]);
        world.record('disk', newDisk, id);
        // A failed sync stops a store permanently, so only a restart lets the node use its disk again.
        const needsRestart = oldDisk === 'failing' || this.#stage.unstarted.has(id);
        if (needsRestart && !before.crashed.has(id)) {
          this.#stage.note('protocol', id, `${id} restarts, now that its disk is ${newDisk}`);
          world.restart(id);
        }
      }
      for (const peer of info.nodes) {
        const link = linkName(id, peer);
        if (after.cut.has(link) && !before.cut.has(link)) world.block(id, peer);
        if (before.cut.has(link) && !after.cut.has(link)) world.unblock(id, peer);
      }
      if (after.crashed.has(id) && !before.crashed.has(id)) world.crash(id);
      if (before.crashed.has(id) && !after.crashed.has(id)) world.restart(id);
    }
  }
}

interface Packet {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly channel: string;
  readonly message: unknown;
}

/** Pairs each send with its delivery or loss. Messages still in flight at the end are left out. */
function messagesOf(trace: readonly TraceEvent[], setup: Setup): Message[] {
  const inFlight = new Map<number, Omit<Message, 'dueMs' | 'isLost'>>();
  const messages: Message[] = [];
  for (const { kind, atMs, data } of trace) {
    if (kind !== 'send' && kind !== 'deliver' && kind !== 'lose') continue;
    const { id, from, to, channel, message } = data as Packet;
    if (from === to) continue;
    if (kind === 'send') {
      const label = setup.label(message, channel, from);
      const fields = label.fields ?? fieldsOf(message, channel);
      inFlight.set(id, { ...label, fields, from, to, sentMs: Math.ceil(atMs) });
    } else {
      messages.push({ ...inFlight.get(id)!, dueMs: Math.ceil(atMs), isLost: kind === 'lose' });
    }
  }
  return messages;
}
