/** Single-decree Paxos: each day's lunch is a write-once register, and proposers compete for it. */
import { openPaxos } from '@ds/paxos';
import type { TraceEvent } from '@ds/sim';
import { routine } from '../labels.ts';
import { openStore, persist, textOf, unlessFault } from '../machine.ts';
import type { Check, Label } from '../recording.ts';
import type { Scenario } from '../stage.ts';

const DISHES: Readonly<Record<string, string>> = {
  a: 'pizza',
  b: 'soup',
  c: 'sushi',
  d: 'curry',
  e: 'tacos',
};

const PROPOSALS: readonly (readonly [atMs: number, node: string, day: string])[] = [
  [700, 'a', 'Monday'],
  [2_000, 'b', 'Tuesday'],
  [2_040, 'd', 'Tuesday'],
  [4_000, 'c', 'Wednesday'],
  [4_900, 'e', 'Wednesday'],
  [6_500, 'a', 'Thursday'],
  [6_900, 'd', 'Thursday'],
];
/** Only the visitor proposes for this day. */
const OPEN_DAY = 'Friday';
const DAYS = [...new Set(PROPOSALS.map(([, , day]) => day)), OPEN_DAY];

interface Message {
  readonly type: string;
  readonly name: string;
  readonly ballot?: number;
  readonly value?: Uint8Array;
  readonly vote?: { readonly value: Uint8Array } | null;
}

/** One node's part in the decision of one day. */
interface Register {
  promised?: number | undefined;
  vote?: string | undefined;
  chosen?: string | undefined;
}

function labelOf({ type, ballot, value, vote }: Message): Label {
  const labels: Record<string, Label> = {
    prepare: { text: `prepare ${ballot}`, tone: 'warn' },
    promise: { text: vote ? `promise, voted ${textOf(vote.value)}` : 'promise', tone: 'good' },
    accept: { text: `accept ${value && textOf(value)}`, tone: 'accent' },
    accepted: { text: 'accepted', tone: 'good' },
    rejected: { text: 'rejected', tone: 'bad' },
    chosen: { text: 'chosen', tone: 'violet' },
  };
  return labels[type] ?? routine(type);
}

/** The acceptors' state is private, so the view infers it from their messages. */
function observer(trace: () => readonly TraceEvent[]): (id: string) => Map<string, Register> {
  const nodes = new Map<string, Map<string, Register>>();
  const registersOf = (id: string): Map<string, Register> =>
    nodes.get(id) ?? nodes.set(id, new Map()).get(id)!;
  const proposed = new Map<string, string>();
  let seen = 0;
  return (id) => {
    for (const { kind, node, data } of trace().slice(seen)) {
      if (kind !== 'send' && kind !== 'deliver') continue;
      const { channel, message } = data as { channel: string; message: Message };
      if (channel !== 'paxos') continue;
      const { type, name, ballot, value } = message;
      const update = (change: Register): unknown =>
        registersOf(node!).set(name, { ...registersOf(node!).get(name), ...change });
      if (type === 'chosen') update({ chosen: textOf(value!) });
      if (type === 'accept') proposed.set(`${name} ${ballot}`, textOf(value!));
      if (kind === 'send' && type === 'promise') update({ promised: ballot });
      if (kind === 'send' && type === 'accepted')
        update({ promised: ballot, vote: proposed.get(`${name} ${ballot}`) });
    }
    seen = trace().length;
    return registersOf(id);
  };
}

export const paxos: Scenario = (stage) => {
  const { world, info } = stage;
  const registersOf = observer(() => world.trace);
  const members = stage.addNodes(
    info.nodes,
    async (environment) => {
      const { transport, clock, random } = environment;
      const store = await openStore(environment);
      const options = { members: info.nodes, transport, store, clock, random, timeoutMs: 2_500 };
      return { registers: await openPaxos({ ...options, bootstrap: true }), clock, proposals: 0 };
    },
    ({ proposals }, id) => {
      const registers = registersOf(id);
      const days = DAYS.filter((day) => registers.has(day));
      const { promised } = registers.get(days.at(-1) ?? '') ?? {};
      return {
        role: proposals > 0 ? 'proposer' : 'acceptor',
        tone: proposals > 0 ? 'accent' : 'quiet',
        detail: promised ? `${days.at(-1)!.slice(0, 3)}: promised ${promised}` : 'no promise',
        cells: days.flatMap((day) => {
          const { vote, chosen } = registers.get(day)!;
          const text = chosen ?? vote;
          return text
            ? [{ text, tone: chosen ? 'good' : 'warn', isTentative: !chosen } as const]
            : [];
        }),
      };
    },
  );

  const proposed = new Set<string>();
  /** The distinct results of all calls about each day. */
  const answers = new Map(DAYS.map((day) => [day, new Set<string | undefined>()]));
  const propose = async (id: string, day: string): Promise<void> => {
    const [member, dish] = [members(id), DISHES[id]!];
    if (member === undefined) return;
    proposed.add(`${day} ${dish}`);
    stage.note('protocol', id, `${id} proposes ${dish} for ${day}`);
    member.proposals += 1;
    const result = await unlessFault(member.registers.propose(day, dish));
    member.proposals -= 1;
    if (result === undefined)
      return stage.note('protocol', id, `${id} finds no majority, and gives up on ${day}`, 'warn');
    const chosen = textOf(result);
    answers.get(day)!.add(chosen);
    const text =
      chosen === dish
        ? `${id} learns that ${day} is ${dish}`
        : `${id} wanted ${dish}, but must adopt ${chosen} for ${day}`;
    stage.note('protocol', id, text, 'good');
  };
  for (const [atMs, id, day] of PROPOSALS) world.after(atMs, () => propose(id, day));
  let finalReads = 0;
  world.after(info.repairMs + 500, () =>
    Promise.all(
      DAYS.map(async (day) => {
        const { registers, clock } = members('e')!;
        const wasChosen = answers.get(day)!.size > 0;
        const value = await persist(clock, () => registers.learn(day));
        if (value || wasChosen) answers.get(day)!.add(value && textOf(value));
        finalReads += 1;
      }),
    ),
  );

  return {
    label: (message, channel) =>
      channel === 'paxos' ? labelOf(message as Message) : routine('hello'),
    call: (node) => propose(node, OPEN_DAY),
    async script({ wait, inject }) {
      // By now c has sent its accepts, but cannot have heard the answers.
      await wait(4_190);
      await inject({ kind: 'crash', node: 'c' });
      await wait(1_700);
      await inject({ kind: 'restart', node: 'c' });
      await wait(400);
      await inject({ kind: 'isolate', node: 'a' });
      await wait(1_600);
      await inject({ kind: 'reconnect', node: 'a' });
    },
    isSettled: () => finalReads === DAYS.length,
    checks(): Check[] {
      const split = [...answers].find(([, values]) => values.size > 1);
      const results = [...answers].flatMap(([day, values]) =>
        [...values].map((value) => `${day} ${value}`),
      );
      const invented = results.find((result) => !proposed.has(result));
      return [
        {
          property: 'Agreement',
          holds: split === undefined,
          detail: split
            ? `${split[0]} has the results ${[...split[1]].join(' and ')}.`
            : `All callers got the same lunch for each day. Days decided: ${results.length}.`,
        },
        {
          property: 'Validity',
          holds: invented === undefined,
          detail: invented ? `No node proposed ${invented}.` : 'Each chosen lunch was proposed.',
        },
      ];
    },
  };
};
