import { expect, it } from 'vitest';
import { changeSimply, initialConfiguration } from '../../src/configuration/configuration.ts';

it("a new member's message limit is compared only with limits that are known", () => {
  const learner = (id: string, maxMessageBytes: number) =>
    [{ type: 'learner', id, disk: 7, maxMessageBytes }] as const;
  const known = changeSimply(initialConfiguration(['a']), learner('b', 65_536));
  expect(known.places.b?.maxMessageBytes).toBe(65_536);
  expect(() => changeSimply(known, learner('c', 4_096))).toThrow('the cluster sends up to 65536');
});
