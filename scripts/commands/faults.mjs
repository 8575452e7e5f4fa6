// `npm run faults [-- FAULT...] [--seconds N] [--rounds N] [--json]`: five real members and a client
// in network namespaces of their own, under silent drops, pauses and delay.
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Stop } from '../setup/stop.mjs';
import { ROOT } from '../setup/workspace.mjs';
import { load } from '../testing/load-run.mjs';
import { wholeNumber } from './evidence.mjs';

const USAGE = 'usage: npm run faults [-- FAULT...] [--seconds N] [--rounds N] [--json]';
const KINDS = ['put', 'get', 'lock'];

/** @param {string[]} args */
export async function run(args) {
  const { values, positionals } = parse(args);
  const seconds = wholeNumber('--seconds', values.seconds, 1);
  const rounds = wholeNumber('--rounds', values.rounds, 1);
  const options = { names: positionals, seconds, rounds };
  const module = await load(join(ROOT, 'packages/cluster/test/namespaces/launch.ts'), false);
  const interrupt = new AbortController();
  const onSignal = () => interrupt.abort();
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  let report;
  try {
    report = await module.run(options, interrupt.signal);
  } catch (error) {
    throw new Stop(interrupt.signal.aborted ? 'Interrupted.' : error.message);
  } finally {
    await module.close();
  }
  if (values.json) console.log(JSON.stringify(report));
  else print(report);
  return 0;
}

function parse(args) {
  if (args.includes('--help')) throw new Stop(USAGE);
  const options = {
    seconds: { type: 'string', default: '5' },
    rounds: { type: 'string', default: '1' },
    json: { type: 'boolean', default: false },
  };
  try {
    return parseArgs({ args, allowPositionals: true, options });
  } catch (error) {
    throw new Stop(`${error.message.split('. ')[0]}.\n${USAGE}`);
  }
}

function print({ faults, operations }) {
  const row = (name, cells) =>
    console.log(name.padEnd(16) + cells.map((cell) => String(cell).padStart(13)).join(''));
  console.log('The longest wait of a caller that reaches a majority, in milliseconds:');
  row(
    '',
    ['member', 'client'].flatMap((who) => KINDS.map((kind) => `${who} ${kind}`)),
  );
  for (const { fault, members, client } of faults) {
    row(
      fault,
      [members, client].flatMap((waits) => KINDS.map((kind) => waits[kind])),
    );
  }
  console.log(`The history of ${operations} puts and gets is linearizable.`);
}
