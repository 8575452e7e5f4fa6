/** Names the requests to the shards of a Raft store, by the formats in `src/format` of `@ds/raft-store`. */
import { ByteReader } from '@ds/internal';
import { routine } from '../labels.ts';
import { textOf } from '../machine.ts';
import type { Field, Label } from '../recording.ts';

/** The operations of the commit protocol, by their code. */
const TYPES = ['prepare', 'resolve', 'inquire', 'forget'] as const;
/** By the code of an outcome. The higher codes are refusals. */
const STATUSES = ['ok', 'prepared'] as const;
const ABORTED = 8;
const HAS_TRANSACTION = 4;

export interface Step {
  readonly type: (typeof TYPES)[number];
  /** The id of the transaction. */
  readonly id: string;
  /** Its position in its batch. */
  readonly position: number;
  readonly fields: readonly Field[];
  /** Whether it resolves its part as aborted. */
  readonly aborts: boolean;
}

const textField = (input: ByteReader): string => textOf(input.bytes(input.integer()));

/** The operation that names a batch: its last, unless that only tidies up after an earlier one. */
export function stepOf(body: Uint8Array): Step | undefined {
  const input = new ByteReader(body);
  // The session, the sequence number, the acknowledged one, and whether the batch reconfigures.
  for (let skipped = 0; skipped < 4; skipped += 1) input.integer();
  let named: Step | undefined;
  for (let position = 0, count = input.integer(); position < count; position += 1) {
    const type = TYPES[input.byte()];
    if (type === undefined || (type === 'prepare' && !(input.byte() & HAS_TRANSACTION))) break;
    const id = textField(input);
    const fields: Field[] = [
      ['transaction', id],
      ['part', `${input.integer()}`],
    ];
    if (type === 'prepare') {
      const participants = Array.from(input.bytes(input.integer()), (shard) => `s${shard + 1}`);
      fields.push(['participants', participants.join(', ')]);
      return { type, id, position, fields, aborts: false };
    }
    const version = type === 'resolve' ? input.integer() : undefined;
    if (version) fields.push(['version', `${version}`]);
    if (type !== 'forget' || named === undefined) {
      named = { type, id, position, fields, aborts: version === 0 };
    }
  }
  return named;
}

/** What a shard has answered to `step`, given the reply to its batch. */
export function answerTo(
  { type, position }: Step,
  body: Uint8Array,
): 'prepared' | 'committed' | 'aborted' | 'refused' | 'ok' {
  const input = new ByteReader(body);
  // The epoch, the log index, and the number of outcomes.
  for (let skipped = 0; skipped < 3; skipped += 1) input.integer();
  for (let earlier = 0; earlier < position; earlier += 1) {
    input.byte();
    input.integer();
    input.integer();
    textField(input);
  }
  const code = input.byte();
  const status = code === ABORTED ? 'aborted' : (STATUSES[code] ?? 'refused');
  return status === 'ok' && type === 'inquire' ? 'committed' : status;
}

const REQUESTS = {
  read: { text: 'read', tone: 'violet', meaning: 'Send me the balance and its version.' },
  validate: {
    text: 'unchanged?',
    tone: 'violet',
    meaning: 'My transaction has only read. Does your key still have the version that I saw?',
  },
  prepare: {
    text: 'prepare',
    tone: 'warn',
    meaning: 'If what I read is unchanged, lock it, and store this part with the list of shards.',
  },
  inquire: {
    text: 'prepared?',
    tone: 'violet',
    meaning: 'Is your part prepared? If you do not know it, record it as aborted first.',
  },
  resolve: {
    text: 'apply',
    tone: 'accent',
    meaning: 'Every part was prepared, so the transaction has committed. Apply yours, and unlock.',
  },
  abort: {
    text: 'abort',
    tone: 'bad',
    meaning: 'One part can never be prepared. Discard yours, and unlock.',
  },
  forget: {
    text: 'forget',
    tone: 'quiet',
    meaning: 'Every part is resolved, so no shard will ask for this one. Delete it.',
  },
} as const satisfies Record<string, Label>;

/** The answers to "unchanged?", by their code. After any other, the transaction reads again. */
const VERDICTS: Readonly<Record<number, Label>> = {
  0: { text: 'yes', tone: 'good' },
  4: { text: 'still locked', tone: 'warn' },
};
const CHANGED: Label = { text: 'read again', tone: 'warn' };

type Call = [id: number, shard: number, kind: string, route: string, body: Uint8Array];
type Result = [id: number, status: string, leader: string | null, body: Uint8Array];

/** Labels a frame by its first call or result that is not routine. */
export function storeLabels(): (message: unknown, channel: string) => Label {
  const requests = new Map<string, { label: Label; step: Step | undefined }>();

  function ofCall(session: number, [id, , kind, , body]: Call): Label {
    const step = kind === 'apply' ? stepOf(body) : undefined;
    let label = routine(kind);
    if (kind === 'read' || kind === 'validate') label = REQUESTS[kind];
    if (step) label = { ...REQUESTS[step.aborts ? 'abort' : step.type], fields: step.fields };
    requests.set(`${session} ${id}`, { label, step });
    return label;
  }

  function ofResult(session: number, [id, status, , body]: Result): Label {
    const request = requests.get(`${session} ${id}`);
    if (request === undefined || request.label.tone === 'quiet') return routine('reply');
    const { label, step } = request;
    const meaning = `The answer to "${label.text}".`;
    if (status !== 'ok') return { text: 'error', tone: 'warn', meaning };
    if (label === REQUESTS.validate) return { ...(VERDICTS[body[0]!] ?? CHANGED), meaning };
    if (step === undefined) return { text: 'reply', tone: 'good', meaning };
    const text = answerTo(step, body);
    const tone = text === 'aborted' || text === 'refused' ? 'bad' : 'good';
    return { text, tone, meaning, fields: [step.fields[0]!, ['answer', text]] };
  }

  return (message, channel) => {
    if (!channel.endsWith('/shards')) return routine('hello');
    const [tag, session, items] = message as [string, number, unknown[]];
    if (tag !== 'calls' && tag !== 'results') return routine('hello');
    const labels = items.map((item) =>
      tag === 'calls' ? ofCall(session, item as Call) : ofResult(session, item as Result),
    );
    return labels.find(({ tone }) => tone !== 'quiet') ?? labels[0] ?? routine('reply');
  };
}
