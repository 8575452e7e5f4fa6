import { expect, it } from 'vitest';
import { CloseStack, type CloseStackOptions } from '../../src/index.ts';

function parts() {
  const closed: string[] = [];
  const part = (name: string, failure?: Error) => ({
    async close({ signal }: CloseStackOptions) {
      await Promise.resolve();
      closed.push(signal?.aborted ? `${name} (aborted)` : name);
      if (failure) throw failure;
    },
  });
  return { closed, part };
}

it('parts close once, in reverse order, and none can be added afterwards', async () => {
  const { closed, part } = parts();
  const stack = new CloseStack();
  const first = part('first');
  expect(stack.use(first)).toBe(first);
  stack.defer(part('second').close);

  const { close } = stack;
  await Promise.all([close(), stack[Symbol.asyncDispose]()]);
  expect(closed).toEqual(['second', 'first']);
  expect(() => stack.use(part('late'))).toThrow(ReferenceError);
});

it('a failure stops no other part, and every call reports every error', async () => {
  const { closed, part } = parts();
  const [one, two] = [new Error('one'), new Error('two')];
  const stack = new CloseStack();
  for (const each of [part('a'), part('b', one), part('c', two)]) stack.use(each);

  await expect(stack.close()).rejects.toMatchObject({ error: one, suppressed: two });
  await expect(stack.close()).rejects.toBeInstanceOf(SuppressedError);
  expect(closed).toEqual(['c', 'b', 'a']);
});

it('the signal of a second call reaches the part that is waiting, and those after it', async () => {
  const { closed, part } = parts();
  const original = new CloseStack();
  original.use(part('store'));
  original.defer(({ signal }) => new Promise((done) => signal!.addEventListener('abort', done)));
  const stack = original.move();

  const closing = stack.close();
  await original.close({ signal: AbortSignal.abort() });
  expect(closed, 'the emptied stack has no say').toEqual([]);
  await Promise.all([closing, stack.close({ signal: AbortSignal.abort() })]);
  expect(closed).toEqual(['store (aborted)']);
});

it('a function that fails halfway closes what it has opened', async () => {
  const { closed, part } = parts();
  async function open(fails: boolean) {
    await using stack = new CloseStack();
    stack.use(part('store'));
    if (fails) throw new Error('cannot open');
    return stack.move();
  }

  const opened = await open(false);
  expect(closed).toEqual([]);
  await expect(open(true)).rejects.toThrow('cannot open');
  await opened.close();
  expect(closed).toEqual(['store', 'store']);
});
