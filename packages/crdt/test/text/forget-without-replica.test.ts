/** Release 78e7923 called `forgetting.forget` without the replica. */
import { expect, it } from 'vitest';
import { type Forgetting, forgetting, Text } from '../../src/index.ts';

it('forgetting.forget compacts a history when it is given two arguments', () => {
  const wrapper: Forgetting = {
    ...forgetting,
    forget: (history, reports) => forgetting.forget(history, reports),
  };
  const text = new Text({ replica: 1, forgetting: wrapper });
  text.insert(0, 'Hello world');
  text.delete(5, 6);
  expect(text.forget(new Map([[2, text.known()]]))).toBeGreaterThan(0);
  expect(text.toString()).toBe('Hello');
});
