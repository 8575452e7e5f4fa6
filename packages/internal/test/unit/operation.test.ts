import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  diagnosticsChannel,
  type Operation,
  type OperationObserver,
  runOperation,
  startOperation,
  traceContextOf,
} from '../../src/index.ts';

const NAME = 'ds:internal:test';
const channel = diagnosticsChannel(NAME);

function observe(observer: OperationObserver): void {
  const listener = (message: unknown) => (message as Operation<object>).observe(observer);
  subscribe(NAME, listener);
  onTestFinished(() => void unsubscribe(NAME, listener));
}

it('work runs in the scope of every observer, with the first valid context', async () => {
  const scopes = [new AsyncLocalStorage(), new AsyncLocalStorage()] as const;
  observe({ context: { id: 7 as never }, run: (work) => scopes[0].run('a', work) });
  observe({ context: { id: '8' }, run: (work) => scopes[1].run('b', work) });
  const seen = await runOperation(channel, {}, async (context) => {
    await null;
    return [context, ...scopes.map((scope) => scope.getStore())];
  });
  expect(seen).toEqual([{ id: '8' }, 'a', 'b']);
  for (const scope of scopes) scope.disable();
});

it('an observer learns the outcome once', async () => {
  const end = vi.fn();
  observe({ end });
  const error = new Error('failed');
  await expect(runOperation(channel, {}, () => Promise.reject(error))).rejects.toBe(error);
  const operation = startOperation(channel, {});
  operation.end({ count: 1 });
  operation.fail(error);
  expect(end.mock.calls).toEqual([
    [{ failed: true, error }],
    [{ failed: false, facts: { count: 1 } }],
  ]);
});

it('an observer that throws at the end is logged, and does not fail the work', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  observe({ end: () => JSON.parse('{') });
  expect(await runOperation(channel, {}, () => 1)).toBe(1);
  expect(warn).toHaveBeenCalledOnce();
});

it.each([
  [{}],
  [['a']],
  [{ a: 'x'.repeat(1024) }],
  [{ a: 'line\nbreak' }],
  [{ a: '\u0000' }],
  [JSON.parse('{"__proto__":"x"}')],
])('a malformed trace context is ignored: %#', (plain) => {
  expect(traceContextOf(plain)).toBeUndefined();
});

it('any value is either ignored or copied unchanged', async () => {
  const values = fc.oneof(
    fc.anything({ depthSize: 'medium' }),
    fc.dictionary(fc.stringMatching(/^[a-z]+$/), fc.string()),
  );
  await fc.assert(
    fc.property(values, (plain) => {
      const context = traceContextOf(plain);
      if (context !== undefined) expect(context).toEqual(plain);
    }),
    { seed: 1 },
  );
});
