/**
 * Presses the dashboard's buttons at random, and compares the page with the nodes. The truth comes
 * from each node's own `/status` and from a real write, never from the supervisor's conclusions.
 */
import type { RunningDemo } from '@ds/demo/built';
import { seededRandom } from '@ds/sim';
import type { Page } from 'playwright-core';
import { expect, vi } from 'vitest';
import type { NodeStatus } from '../../src/demo/state.ts';
import { untilState } from './built-demo.ts';

const WITHIN = { timeout: 90_000, interval: 100 };
const NODE_BUTTONS = '.actions button:enabled, .controls button:enabled';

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
    const names = await page
      .locator(NODE_BUTTONS)
      .evaluateAll((all) => all.map((one) => one.ariaLabel ?? one.textContent!));
    // The verb is drawn first, or Kill and Cut off would crowd out the rest.
    const verb = pick([...new Set(names.map(verbOf))].sort());
    const name = pick(names.filter((each) => verbOf(each) === verb));
    const { events } = await untilState(demo, () => true);
    const button = page.getByRole('button', { name, exact: true });
    // The cluster moves on by itself, so the button may be gone or disabled by now.
    const wasPressed = await button.evaluateAll((all) => {
      const enabled = (all as HTMLButtonElement[]).find((one) => !one.disabled);
      enabled?.click();
      return enabled !== undefined;
    });
    if (!wasPressed) continue;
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
      nodes.map(({ id }, index) => [id, expect.stringMatching(rolesOf(statuses[index]))]),
    );

    const reachable = statuses.flatMap((status) => (status && !status.isolated ? [status] : []));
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
function rolesOf(status: NodeStatus | undefined): RegExp {
  if (status === undefined) return /^killed$/;
  if (status.isolated) return /^cut off/;
  return new RegExp(`^(${status.role}|joining|leaving)$`);
}

/** Resolves with `undefined` if no process listens there. */
async function statusAt(url: string): Promise<NodeStatus | undefined> {
  const response = await fetch(`${url}/status`).catch(() => undefined);
  return (await response?.json()) as NodeStatus | undefined;
}
