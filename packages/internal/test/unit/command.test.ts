import { expect, it } from 'vitest';
import { createProgram, integerFrom, UsageError } from '../../src/command/index.ts';

/** Returns the arguments and options that the subcommand received. */
function parse(line: string, syntax?: 'commander'): unknown[] {
  const program = createProgram('tool', '', syntax).option('--schema <name>');
  program.configureOutput({ writeOut: () => {} }).command('list');
  const tail = program
    .command('tail <topic>')
    .option('--limit <N>', '', integerFrom(0, 99))
    .option('--prefix <text>')
    .option('--follow');
  program.parse(line.split(' '), { from: 'user' });
  return [...tail.args, tail.optsWithGlobals()];
}

it.each([
  'tail orders --limit 5 --schema tail',
  '--limit 5 --schema tail tail orders',
  '--schema=tail tail --limit=5 -- orders',
])('accepts options before and after the subcommand: %s', (line) => {
  expect(parse(line)).toEqual(['orders', { limit: 5, schema: 'tail' }]);
});

it.each(['--a', '--follow'])("takes %s as a separate value in commander's syntax", (prefix) => {
  expect(parse(`tail orders --prefix ${prefix}`, 'commander')).toEqual(['orders', { prefix }]);
});

it.each([
  ['tail --fast --help', 'commander'],
  ['tail --limit many --help', undefined],
  ['--limit 5 --help', undefined],
  ['list --follow -h', undefined],
] as const)('prints the help: %s', (line, syntax) => {
  expect(() => parse(line, syntax)).toThrow(expect.objectContaining({ exitCode: 0 }));
});

it('accepts a value that only looks like an option', () => {
  expect(parse('tail orders --prefix -')).toEqual(['orders', { prefix: '-' }]);
  expect(parse('tail orders --prefix=--follow')).toEqual(['orders', { prefix: '--follow' }]);
});

it.each([
  ['tail orders --limit 100', "--limit must be an integer from 0 to 99, got '100'"],
  ['tail orders --limit=', "--limit must be an integer from 0 to 99, got ''"],
  ['tail orders --schema --follow', '--schema must have a value, got the option --follow'],
  ['tail orders --folow', "unknown option '--folow' (did you mean --follow?)"],
  ['tail --fast --help', "unknown option '--fast'"],
  ['tail --help --fast', "unknown option '--fast'"],
  ['tail orders --schema --limit=5', 'write --schema=--limit=5'],
  ['tail --help --schema', '--schema must have a value'],
  ['head --fast', "unknown option '--fast'"],
  ['tail', "missing required argument 'topic'"],
])('throws a usage error instead of exiting: %s', (line, message) => {
  expect(() => parse(line)).toThrow(UsageError);
  expect(() => parse(line)).toThrow(message);
});
