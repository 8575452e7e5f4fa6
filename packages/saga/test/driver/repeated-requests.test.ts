/** A start or signal that is decided again, after a conflict or a lost reply, takes effect once. */
import { describe, expect, it, vi } from 'vitest';
import { Refusal } from '../../src/core/acceptance.ts';
import { RunCore } from '../../src/core/run-core.ts';
import { type Definition, saga } from '../../src/index.ts';
import type { PendingEvent } from '../../src/run/run-contract.ts';
import { StartsAndSignals } from '../../src/run/starts-and-signals.ts';
import { coreOf, inboxStreams, streams } from './inbox-streams.ts';

const once = saga('a').signal('x');
const endless = once.continueAsNew(() => {});
const asFunction = saga('a', async () => {});
const signal = { name: 'x' };
const startOf = (definition: unknown, reuseId = false) => ({
  definition,
  reuseId,
  input: 'first',
  by: 'w',
  atMs: 1,
});
const ownedByOther = { type: 'resumed', atMs: -1, by: 'other' };
const taking = { ...ownedByOther, by: 'w' };

/** The worker 'w'. `send` has a request decided and appended against each of `cores` in turn. */
async function worker(takeover: object[] = []) {
  const { open, commit, journal } = await inboxStreams();
  const appended: string[] = [];
  let cores: RunCore[] = [];
  const submit = async (_: string, pending: PendingEvent<unknown>) => {
    for (const core of cores) {
      const inbox = pending.readsInbox && (await open());
      await pending.prepare?.(core, inbox!);
      const events = pending.produce(core, inbox);
      for (const event of events) core.apply(event);
      appended.push(...events.map(({ type }) => type));
      pending.onApplied!(core, events.length > 0);
      if (inbox?.posted.length) await commit(inbox);
    }
  };
  const retention = { hold() {}, removalOf() {} };
  const requests = new StartsAndSignals({
    submit,
    retention,
    isShared: true,
    workerName: () => 'w',
    takeover: () => takeover,
    isLate: () => false,
    isInTransaction: () => false,
  } as never);
  const send = (request: object, ...given: RunCore[]) => {
    cores = given;
    return requests.submit('s', request);
  };
  const effects = async () => [
    ...appended,
    ...Array(await journal.head(streams.messages)).fill('message'),
  ];
  return { send, effects, requests, journal };
}

describe('a signal whose reply is lost', () => {
  it.each([
    ['the history', endless, 'signalled'],
    ['the inbox', asFunction, 'message'],
  ])('enters %s once, and does not hide the next one', async (_, definition, expected) => {
    const { send, effects } = await worker();
    const core = coreOf(definition);
    await send({ signal }, core, core);
    expect(await effects()).toEqual([expected]);
    await send({ signal }, core);
    expect(await effects()).toHaveLength(2);
  });

  it('does not skip the inbox while its first append may still arrive', async () => {
    const { send, effects, journal } = await worker();
    vi.spyOn(journal, 'append').mockResolvedValueOnce({ position: 1, versions: [1], added: 1 });
    await send({ signal }, coreOf(once, ownedByOther), coreOf(once));
    expect(await effects()).toEqual(['message']);
  });

  it('stays in the inbox if its sender has become the owner', async () => {
    const { send, effects } = await worker();
    await send({ signal }, coreOf(once, ownedByOther), coreOf(once));
    expect(await effects()).toEqual(['message']);
  });
});

it('a sender skips the inbox of another owner only together with a takeover', async () => {
  const { send, effects } = await worker([taking]);
  await send({ start: startOf(once) }, coreOf(once, ownedByOther));
  expect(await effects()).toEqual([]);
  await send({ signal }, coreOf(once, ownedByOther));
  await send({ signal }, coreOf(asFunction, ownedByOther));
  expect(await effects()).toEqual(['resumed', 'signalled', 'resumed', 'message']);
});

describe('a signal with a known idempotency key', () => {
  const keyed = { signal, idempotencyKey: 'k' };

  it('is accepted although a new one would be too late', async () => {
    const { send, effects } = await worker();
    const cancelled = coreOf(asFunction, { type: 'cancelled', reason: 'no' });
    await send(keyed, coreOf(asFunction));
    expect(await send(keyed, cancelled)).toMatchObject({ run: cancelled.run, isNew: false });
    await expect(send({ signal, idempotencyKey: 'new' }, cancelled)).rejects.toBeInstanceOf(
      Refusal,
    );
    expect(await effects()).toEqual(['message']);
  });

  it.each([
    ['has ended', Object.assign(coreOf(asFunction), { ending: 'completed' })],
    ['has expired', new RunCore(asFunction as Definition, 's')],
  ])('starts no second run after the first %s', async (_, later) => {
    const { send, effects } = await worker();
    const request = { ...keyed, start: startOf(asFunction, true) };
    expect(await send(request, coreOf(asFunction))).toMatchObject({
      follows: { name: 'x', version: 1 },
    });
    expect(await send(request, later)).toMatchObject({ message: { id: 'k', isFollowed: true } });
    expect(await effects()).toEqual(['message']);
  });
});

it('a repeated start reports the run that first had its key', async () => {
  const { send, effects } = await worker();
  const knowing = (key: string, run: string) => {
    const core = new RunCore(once as Definition, 's');
    core.apply({
      type: 'started',
      saga: 'a',
      version: 1,
      input: 0,
      atMs: 9,
      by: 'w',
      keys: { [run]: [key] },
    });
    return core;
  };
  const accepted = await send(
    { start: startOf(once, true) },
    knowing('w#1', '1@1'),
    knowing('w#2', '2@2'),
  );
  expect([accepted.run, await effects()]).toEqual(['1@1', []]);
});

it('a receipt gets the key of its signal, or the id of its message', async () => {
  const { send, requests } = await worker();
  const keyed = { signal, idempotencyKey: 'k' };
  const hasKey = coreOf(once, { type: 'signalled', name: signal.name, key: 'user:k' });
  expect(await send(keyed, hasKey)).toMatchObject({ signalKey: 'user:k' });
  await send({ signal }, coreOf(asFunction));
  const request = { ...keyed, start: startOf(asFunction) };
  const accepted = await requests.submit('s', request as never, { stream: 'r', writes: () => [] });
  expect(accepted.message).toEqual({ id: 'k', isFollowed: false });
});

it('a refusal says whether the run had ended', async () => {
  const { send } = await worker();
  const core = coreOf(once, { type: 'cancelled', reason: 'no' });
  await expect(send({ signal }, core)).rejects.toMatchObject({ hasEnded: false });
  core.ending = 'compensated';
  await expect(send({ signal }, core)).rejects.toMatchObject({ hasEnded: true });
});
