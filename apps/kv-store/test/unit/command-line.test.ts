import { expect, it } from 'vitest';
import { createProgram } from '../../src/cli/program.ts';

it('dskv takes the name of an option as a value', () => {
  const program = createProgram();
  const scan = program.commands.find((command) => command.name() === 'scan')!.action(() => {});
  program.parse(['scan', '--prefix', '--keys-only'], { from: 'user' });
  expect(scan.opts().prefix).toBe('--keys-only');
});

it('dskv prints the help after an unknown option', () => {
  const program = createProgram().configureOutput({ writeOut: () => {} });
  const parse = () => program.parse(['--fast', '--help'], { from: 'user' });
  expect(parse).toThrow(expect.objectContaining({ exitCode: 0 }));
});
