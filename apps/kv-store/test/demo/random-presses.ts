/**
 * Presses the dashboard's buttons and signals its processes at random, and compares the page with the
 * nodes. The truth comes from each node's own `/status` and from a real write, never from the supervisor's conclusions.
 */
import type { RunningDemo } from '@ds/demo/built';
import { seededRandom } from '@ds/sim';
import type { Page } from 'playwright-core';
import { expect, vi } from 'vitest';
import type { NodeStatus, NodeView } from '../../src/demo/state.ts';
import { untilState } from './built-demo.ts';

const WITHIN = { timeout: 90_000, interval: 100 };
const NODE_BUTTONS = '.actions button:enabled, .controls button:enabled';
const SIGNALS = ['SIGSTOP', 'SIGCONT', 'SIGKILL'];

/** Returns the verbs of the pressed buttons, and the headlines that were checked. */
export async function pressAtRandom(
  page: Page,
  demo: RunningDemo,
  seed: number,
  presses: number,
): Promise<{ verbs: Set<string>; titles: Set<string> }> {
  const random = seededRandom(seed);
  const pick = (from: readonly string[]): string => from[Math.floor(random() * from.length)]!;
  const verbOf = (name: string): string => name.split(' ')[0]!;
  const [pressed, titles] = [[] as string[], new Set<string>()];
  while (pressed.length < presses) {
    const { events, nodes } = await untilState(demo, () => true);
    const buttons = await page
      .locator(NODE_BUTTONS)
      .evaluateAll((all) => all.map((one) => one.ariaLabel ?? one.textContent!));
    const names = [...buttons, ...nodes.flatMap(signalsFor)];
    // The verb is drawn first, or Kill and Cut off would crowd out the rest.
    const verb = pick([...new Set(names.map(verbOf))].sort());
    const name = pick(names.filter((each) => verbOf(each) === verb));
    if (SIGNALS.includes(verb))
      process.kill(nodes.find(({ id }) => name === `${verb} ${id}`)!.pid!, verb);
    else if (!(await press(page, name))) continue;
    pressed.push(name);
    try {
      // "Kill leader" does nothing during an election. Every other press leaves a trace.
      if (name !== 'Kill leader') await untilNoticed(demo, events.at(-1)!.sequence);
      titles.add(await expectTruthfulPage(page, demo));
    } catch (cause) {
      throw new Error(`DS_SEED=${seed}, after: ${pressed.join(', ')}`, { cause });
    }
  }
  return { verbs: new Set(pressed.map(verbOf)), titles };
}

/** A node that is leaving can exit at any moment, and its process id with it. */
function signalsFor({ id, state, change }: NodeView): string[] {
  if (change?.kind === 'leaving') return [];
  if (state === 'silent') return [`SIGCONT ${id}`, `SIGKILL ${id}`];
  return state === 'running' ? [`SIGSTOP ${id}`, `SIGKILL ${id}`] : [];
}

/** The cluster moves on by itself, so the button may be gone or disabled by now. */
function press(page: Page, name: string): Promise<boolean> {
  return page.getByRole('button', { name, exact: true }).evaluateAll((all) => {
    const enabled = (all as HTMLButtonElement[]).find((one) => !one.disabled);
    enabled?.click();
    return enabled !== undefined;
  });
}

function untilNoticed(demo: RunningDemo, sequence: number): Promise<unknown> {
  return untilState(
    demo,
    ({ events, nodes }) => events.at(-1)!.sequence > sequence || nodes.some(({ change }) => change),
  );
}

/** Waits until the cluster has settled and the page agrees with it. Returns the headline. */
export function expectTruthfulPage(page: Page, demo: RunningDemo): Promise<string> {
  return vi.waitFor(async () => {
    const { nodes } = await untilState(demo, () => true);
    const statuses = await Promise.all(nodes.map(({ httpUrl }) => statusAt(httpUrl)));
    const { title, detail, cards } = await page.evaluate(() => ({
      title: document.querySelector('h1')!.textContent!,
      detail: document.querySelector('.headline p')!.textContent!,
      cards: [...document.querySelectorAll('[data-node]')].map((card) =>
        ['h2', '.role'].map((part) => card.querySelector(part)!.textContent),
      ),
    }));
    expect(cards).toEqual(
      nodes.map(({ id }, index) => [id, expect.stringMatching(rolesOf(statuses[index]!))]),
    );

    const reachable = statuses.flatMap((status) =>
      typeof status === 'object' && !status.isolated ? [status] : [],
    );
    const leader = reachable.find(({ role }) => role === 'leader');
    if (leader === undefined) {
      expect(title).toBe('No majority: writes wait');
      // No reachable node may see a majority, or an election is only under way.
      const ids = reachable.map(({ id }) => id);
      const isMajority = (voters: readonly string[] = []): boolean =>
        voters.filter((id) => ids.includes(id)).length > voters.length / 2;
      const [best] = reachable.sort((a, b) => b.lastIndex - a.lastIndex);
      const { voters, outgoing } = best ?? {};
      expect(isMajority(voters) && isMajority(outgoing?.length ? outgoing : voters)).toBe(false);
      return title;
    }

    expect(title).not.toMatch(/No majority|Electing/);
    expect(detail).toContain(`${leader.id} is the leader in term ${leader.term}.`);
    const areAllUp = reachable.length === nodes.length && leader.voters?.length === nodes.length;
    expect(title.endsWith('nodes are healthy')).toBe(areAllUp);
    const { httpUrl } = nodes.find(({ id }) => id === leader.id)!;
    const signal = AbortSignal.timeout(10_000);
    expect((await fetch(`${httpUrl}/kv/probe`, { method: 'PUT', body: '1', signal })).ok).toBe(
      true,
    );
    return title;
  }, WITHIN);
}

/** What a card may say about a node with this status. */
function rolesOf(status: NodeStatus | 'killed' | 'silent'): RegExp {
  if (typeof status === 'string') return new RegExp(`^${status}$`);
  if (status.isolated) return /^cut off/;
  return new RegExp(`^(${status.role}|joining|leaving)$`);
}

/** Without a process, the connection is refused. A paused one accepts it, and does not answer. */
function statusAt(url: string): Promise<NodeStatus | 'killed' | 'silent'> {
  return fetch(`${url}/status`, { signal: AbortSignal.timeout(1_000) }).then(
    (response) => response.json(),
    (error) => (error.name === 'TimeoutError' ? 'silent' : 'killed'),
  );
}
