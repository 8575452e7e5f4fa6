import { expect, it } from 'vitest';
import { codeOf, mustAgree } from '../../src/apply/code.ts';
import { add, addWithFee } from './machine.ts';

it.each([
  ['nothing', add, undefined, undefined, [false, false]],
  ['only an added version', add, undefined, '1', [false, false]],
  ['the version', add, '1', '2', [true, true]],
  ['the text', addWithFee, undefined, undefined, [true, false]],
  ['the text and an added version', addWithFee, undefined, '1', [true, true]],
  ['the text and a removed version', addWithFee, '1', undefined, [true, true]],
])('outcomes must agree only across a change of code: %s', (_, apply, from, to, expected) => {
  const binds = (hasDiffered: boolean) =>
    mustAgree(codeOf(add, from), codeOf(apply, to), hasDiffered);
  expect([binds(false), binds(true)]).toEqual(expected);
});
