/** Names Raft's messages and their fields, by the wire format in docs/format.md of `@ds/raft`. */
import { printBytes } from '../contents.ts';
import { routine } from '../labels.ts';
import { textOf } from '../machine.ts';
import type { Field, Label } from '../recording.ts';

interface Kind extends Label {
  /** The fields that follow the term. The sender's ids and the watermarks are not shown. */
  readonly names: readonly string[];
}

const LOG_END = ['last log index', 'last log term'];

/** By the code in a message's first field. */
const KINDS: readonly Kind[] = [
  {
    text: 'pre-vote?',
    tone: 'warn',
    meaning: 'Would you vote for me in this term? Asking changes no term.',
    names: LOG_END,
  },
  {
    text: 'yes',
    tone: 'good',
    meaning: 'Granted if the voter has no live leader, and its log is not ahead of the candidate.',
    names: ['granted', ...LOG_END],
  },
  {
    text: 'vote?',
    tone: 'warn',
    meaning: 'RequestVote: elect me for this term. Here is where my log ends.',
    names: ['requested by the leader', ...LOG_END],
  },
  {
    text: 'vote',
    tone: 'good',
    meaning: 'A node votes once per term, and only for a log as up to date as its own.',
    names: ['granted', ...LOG_END],
  },
  {
    text: 'append',
    tone: 'accent',
    meaning: 'AppendEntries: store these entries, if your log has the previous one.',
    names: ['previous index', 'previous term', 'commit index'],
  },
  {
    text: 'ack',
    tone: 'good',
    meaning: "My log matches the leader's up to this entry, and is synced to disk.",
    names: ['match index', 'match term'],
  },
  {
    text: 'log differs',
    tone: 'warn',
    meaning: 'My log lacks the previous entry. Try again from the hint.',
    names: ['rejected index', 'hint index', 'hint term'],
  },
  {
    text: 'heartbeat',
    tone: 'quiet',
    meaning: 'I still lead: reset your election timer. The answers also confirm reads.',
    names: ['commit index', 'read round', 'last index sent'],
  },
  {
    text: 'heartbeat reply',
    tone: 'quiet',
    meaning: 'I still follow you.',
    names: ['read round', 'last index sent', 'last index received', 'match index', 'match term'],
  },
  {
    text: 'read index?',
    tone: 'violet',
    meaning: 'A client reads from me. Up to which entry must I apply first?',
    names: ['read id'],
  },
  {
    text: 'read index',
    tone: 'violet',
    meaning: 'A majority has confirmed that I lead. Apply up to this entry, then read.',
    names: ['read id', 'index'],
  },
  {
    text: 'take over',
    tone: 'warn',
    meaning: 'TimeoutNow: the leader hands over. Start an election without waiting.',
    names: [],
  },
];
const APPEND = 4;

// An entry's head is `term * 8 + code`.
const WITH_SESSION = 1;
const SPECIAL_ENTRIES: Readonly<Record<number, string>> = {
  2: 'a new client session',
  3: 'no-op, which commits the entries of earlier terms',
  4: 'the list of members',
};

export function raftLabel([code, term, ...rest]: readonly unknown[]): Label {
  const kind = KINDS[code as number];
  if (kind === undefined) return routine(code === 'greeting' ? 'hello' : 'snapshot');
  const { names, ...label } = kind;
  const fields = names.map((name, index): Field => [name, `${rest[index]}`]);
  fields.unshift(['term', `${term}`]);
  if (code === APPEND) fields.push(...entriesOf(rest[0] as number, rest.slice(names.length, -2)));
  const isRefusal = names[0] === 'granted' && rest[0] === false;
  return isRefusal ? { ...label, text: 'no', tone: 'bad', fields } : { ...label, fields };
}

function entriesOf(previousIndex: number, wire: readonly unknown[]): Field[] {
  const entries: Field[] = [];
  for (let at = 0; at < wire.length;) {
    const head = wire[at] as number;
    const code = head % 8;
    at += code === WITH_SESSION ? 5 : 2;
    const text = SPECIAL_ENTRIES[code] ?? commandOf(wire[at - 1] as Uint8Array);
    const name = `entry ${previousIndex + entries.length + 1}`;
    entries.push([name, `term ${Math.floor(head / 8)}: ${text}`]);
  }
  return entries;
}

/** The workload's puts end with the key `x`, the value's length, and its digits. */
function commandOf(command: Uint8Array): string {
  const [, value] = /x\p{Cc}(\d+)$/u.exec(textOf(command)) ?? [];
  return value === undefined ? printBytes(command) : `put x = ${value}`;
}
