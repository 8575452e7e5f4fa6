/** SWIM membership: a cut link, which indirect probes bypass, and then a crash. */
import { type Gossip, openGossip } from '@ds/gossip';
import { routine } from '../labels.ts';
import type { Label, Tone } from '../recording.ts';
import type { Scenario } from '../stage.ts';

const TONES: Readonly<Record<string, Tone>> = { alive: 'good', suspect: 'warn', dead: 'bad' };

const LABELS: Readonly<Record<string, Label>> = {
  ping: { text: 'ping', tone: 'accent' },
  ack: { text: 'ack', tone: 'good' },
  nack: { text: 'no answer', tone: 'bad' },
  sync: { text: 'member list', tone: 'violet' },
};

export const gossip: Scenario = (stage) => {
  const { nodes } = stage.info;
  // Only the first node to learn a rumor is narrated.
  const told = new Set<string>();
  const members = stage.addNodes<Gossip>(
    nodes,
    async ({ self, transport, clock, random }) => {
      const member = await openGossip({
        cluster: 'lab',
        seeds: ['a', 'b'],
        transport,
        clock,
        random,
        probeIntervalMs: 700,
        probeTimeoutMs: 250,
        suspicionMultiplier: 2,
        indirectProbes: 2,
        gossipIntervalMs: 300,
        fanout: 2,
        retransmitMultiplier: 2,
        syncIntervalMs: 6_000,
        reconnectIntervalMs: 1_500,
      });
      member.onChange(({ member: { id, state, incarnation }, previous }) => {
        const rumor = `${id} ${state} ${incarnation}`;
        if (id === self || previous?.state === state || told.has(rumor)) return;
        told.add(rumor);
        const alive = previous
          ? `learns that ${id} is alive after all`
          : `learns that ${id} has joined`;
        const news = {
          alive,
          suspect: `suspects ${id}`,
          dead: `declares ${id} dead`,
          left: `sees ${id} leave`,
        };
        stage.note('protocol', self, `${self} ${news[state]}`);
      });
      return member;
    },
    (member) => {
      const known = member.members({ all: true });
      return {
        role: 'member',
        detail: `sees ${member.status().members.alive} alive`,
        cells: nodes.map((id) => {
          const tone = TONES[known.find((each) => each.id === id)?.state ?? ''];
          return { text: id, tone: tone ?? 'quiet', isTentative: tone === undefined };
        }),
      };
    },
  );
  const aliveAt = (id: string): string | undefined =>
    members(id)
      ?.members()
      .flatMap((each) => (each.state === 'alive' ? [each.id] : []))
      .join(' ');
  return {
    label(message) {
      const { type, target } = (message as { body: { type: string; target?: string } }).body;
      if (type === 'ping-req') return { text: `ping ${target} for me`, tone: 'warn' };
      return LABELS[type] ?? routine('rumors');
    },
    async script({ wait, inject }) {
      await wait(1_500);
      await inject({ kind: 'cut', node: 'a', peer: 'c' });
      await wait(3_000);
      await inject({ kind: 'crash', node: 'e' });
      await wait(5_000);
      await inject({ kind: 'restart', node: 'e' });
    },
    isSettled: () => nodes.every((id) => aliveAt(id) === nodes.join(' ')),
    checks: () => [stage.convergence(nodes, aliveAt)],
  };
};
