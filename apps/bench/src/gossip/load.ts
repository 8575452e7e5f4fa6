/** One round: start five processes on loopback, kill one, and time the survivors' reports. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RoundReport } from '../bench.ts';
import { runContender } from '../contender.ts';
import type { CommandLine } from '../kv-store/servers.ts';

export const FIRST = 'kill -9 until the first survivor reports the failure';
export const ALL = 'kill -9 until all survivors report the failure';
export const IDS: readonly string[] = ['n0', 'n1', 'n2', 'n3', 'n4'];

const PROBE_INTERVAL_MS = 1_000;
/** Lets the join rumors end and every node start probing. */
const SETTLE_MS = 3_000;
const TIMEOUT_MS = 40_000;

export interface Agents {
  /** One command for each of {@link IDS}. The first is the seed. */
  readonly commands: readonly CommandLine[];
  /** The text that an agent prints when it is listening, and when a member joins or fails. */
  readonly ready: string;
  joined(id: string): string;
  failed(id: string): string;
}

export function serfVersion(): string | undefined {
  return /\d+\.\d+\.\d+/.exec(String(spawnSync('serf', ['version']).stdout))?.[0];
}

class Agent {
  readonly child: ChildProcess;
  readonly #lines: { text: string; atMs: number }[] = [];

  constructor([command, ...args]: CommandLine) {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(child.stdout).on('line', (text) => {
      this.#lines.push({ text, atMs: performance.now() });
    });
    this.child = child;
  }

  /** Resolves with the time at which the agent printed `part`. */
  async printed(part: string): Promise<number> {
    const deadline = performance.now() + TIMEOUT_MS;
    while (performance.now() < deadline && this.child.exitCode === null) {
      const line = this.#lines.find(({ text }) => text.includes(part));
      if (line !== undefined) return line.atMs;
      await sleep(10);
    }
    throw new Error(
      `an agent did not print "${part}"; its last line was: ${this.#lines.at(-1)?.text}`,
    );
  }
}

export async function runDetectionRound(
  about: Omit<RoundReport, 'figures'>,
  { commands, ready, joined, failed }: Agents,
): Promise<void> {
  const agents = [new Agent(commands[0]!)];
  const killAll = (): void => {
    for (const { child } of agents) child.kill('SIGKILL');
  };
  process.once('exit', killAll);
  try {
    await agents[0]!.printed(ready);
    agents.push(...commands.slice(1).map((command) => new Agent(command)));
    await Promise.all(
      agents.flatMap((agent, i) =>
        IDS.filter((_, j) => i !== j).map((id) => agent.printed(joined(id))),
      ),
    );
    // The kill falls on a random point of the protocol period.
    await sleep(SETTLE_MS + Math.random() * PROBE_INTERVAL_MS);
    const killedAtMs = performance.now();
    agents.at(-1)!.child.kill('SIGKILL');
    const times = await Promise.all(
      agents.slice(0, -1).map((agent) => agent.printed(failed(IDS.at(-1)!))),
    );
    await runContender(about, {
      [FIRST]: async () => Math.min(...times) - killedAtMs,
      [ALL]: async () => Math.max(...times) - killedAtMs,
    });
  } finally {
    killAll();
  }
}
