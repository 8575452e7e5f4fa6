import { describe, expect, it } from 'vitest';
import { RunCore } from '../../src/core/run-core.ts';
import { decide, type Request } from '../../src/core/start-or-signal.ts';
import { type Definition, saga } from '../../src/index.ts';
import { coreOf, inboxStreams } from './inbox-streams.ts';

const once = saga('a').signal('x').signal('y');
const inRounds = once.continueAsNew(() => {});
const owner = { key: 'k', maySkipInbox: () => true };
const startOf = (definition: Definition) => ({
  definition,
  input: 1,
  by: 'w',
  atMs: 2,
  reuseId: true,
});

it('a start records the key of its request', () => {
  const { events } = decide(new RunCore(once, 's'), undefined, { start: startOf(once) }, owner);
  expect(events).toMatchObject([{ type: 'started', key: 'k' }]);
});

describe('a signal', () => {
  type Given = Request & { readonly isOwner?: boolean; readonly unread?: string };

  async function send(core: RunCore, { isOwner = true, unread, ...request }: Given = {}) {
    const place = await inboxStreams();
    if (unread) await place.send(unread);
    const sender = { ...owner, maySkipInbox: () => isOwner };
    return decide(core, await place.open(), { signal: { name: 'x' }, ...request }, sender);
  }

  it.each([
    ['is read once', once, 'y'],
    ['is awaited in this round', inRounds, 'x'],
  ])('of the owner that %s goes to the history, with its key', async (_, definition, name) => {
    expect(await send(coreOf(definition), { signal: { name, payload: 1 } })).toEqual({
      isNew: false,
      events: [{ type: 'signalled', name, payload: 1, key: 'k' }],
    });
  });

  const receive = { type: 'turn', asked: [{ step: 'x', kind: 'receive', names: ['x'] }] };
  const written = saga('a', async () => {});
  const waiting = () => coreOf(written, receive);

  it('of the owner that a function awaits is delivered, with its key', async () => {
    expect(await send(waiting(), { signal: { name: 'x', payload: 1 } })).toEqual({
      isNew: false,
      events: [{ type: 'delivered', step: 'x', name: 'x', result: 1, key: 'k' }],
    });
  });

  const outline = { name: 'a', version: once.version, steps: once.steps, isOutline: true };

  it.each<[string, RunCore, Given]>([
    ['is not from the owner', coreOf(once), { isOwner: false }],
    ['would overtake a message', coreOf(once), { unread: 'x' }],
    ['would overtake an unchecked signal', coreOf(once, { type: 'signal-sent', name: 'x' }), {}],
    ['cannot be checked by its sender', coreOf(outline), {}],
    ['a function does not await', waiting(), { signal: { name: 'y' } }],
    ['a function awaits, but has a key', waiting(), { idempotencyKey: 'i' }],
    [
      'a function awaits, but has a handle',
      waiting(),
      { start: { ...startOf(written), reuseId: false } },
    ],
    ['a function awaits, but has a receipt', waiting(), { requestId: 'r' }],
    ['a function awaits, but would overtake a message', waiting(), { unread: 'x' }],
    [
      'is for the next run',
      coreOf(once, { type: 'cancelled', reason: 'no' }),
      { start: startOf(once) },
    ],
    ['is not awaited yet in this round', coreOf(inRounds), { signal: { name: 'y' } }],
    ['has a key that must outlast the round', coreOf(inRounds), { idempotencyKey: 'i' }],
    ['may start another run', coreOf(inRounds), { start: startOf(inRounds) }],
  ])('that %s goes to the inbox', async (_, core, given) => {
    expect(await send(core, given)).toMatchObject({ events: [], message: { saga: 'a' } });
  });
});
