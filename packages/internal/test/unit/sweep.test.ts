import { expect, it } from 'vitest';
import { checkOptions, required, text } from '../../src/index.ts';
import { faultsOf, sweepValidation } from '../sweep.ts';

class Greeting {
  readonly #name: string;
  constructor(options: { readonly name: string }) {
    checkOptions('Greeting', options, { name: required(text) });
    this.#name = options.name;
  }
  say(): string {
    return `hello ${this.#name}`;
  }
}

const module = { Greeting, anything: (value: unknown) => value };
sweepValidation(module, {
  Greeting: { args: () => [{ name: 'you' }], methods: { say: { args: () => [] } } },
  anything: 'accepts any value',
});

it('finds a function that does not validate its arguments', async () => {
  const shout = (options: { name: string }): string => options.name.toUpperCase();
  const faults = await faultsOf({ args: () => [{ name: 'you' }] }, shout);
  expect(faults).toContain('0 has an unknown key: silently accepted');
  expect(faults).toContain("0 is null: TypeError: Cannot read properties of null (reading 'name')");
  expect(faults).toContain('0.name is 0: TypeError: options.name.toUpperCase is not a function');
});
