// The entry point of every root command.
//
// A newcomer has only Node and npm, so this file and its imports use no dependency. They install
// the dependencies and build the command's inputs, unless nothing has changed, and then run the
// command. Failures print a message with a remedy. Progress goes to stderr, so that the last line
// of stdout is the JSON document of `--json`.

const OLDEST_NODE = 26;
const COMMANDS = [
  'build',
  'demo',
  'docs',
  'reference',
  'pack',
  'bump',
  'release',
  'test',
  'bench',
  'compare',
  'soak',
  'planted',
  'mutate',
  'faults',
];

if (Number.parseInt(process.versions.node, 10) < OLDEST_NODE) {
  stop(`This needs Node ${OLDEST_NODE} or newer; this is Node ${process.versions.node}.`);
}
const [command, ...args] = process.argv.slice(2);
if (!COMMANDS.includes(command)) stop(`usage: npm run ${COMMANDS.join('|')} [-- ARGUMENTS]`);

process.env.TURBO_TELEMETRY_DISABLED = '1';
process.env.DO_NOT_TRACK = '1';
if (!process.stdout.isTTY) process.env.NO_COLOR = '1';

// Imported after the version check, because an old Node would fail on their syntax.
const { Stop } = await import('./setup/stop.mjs');
try {
  const { install } = await import('./setup/install.mjs');
  await install();
  const { run } = await import(`./commands/${command}.mjs`);
  process.exitCode = await run(args);
} catch (error) {
  if (error?.code === 'ENOSPC')
    stop('The disk is full: free some space and run the command again.');
  if (!(error instanceof Stop)) throw error;
  stop(error.message);
}

/** @param {string} sentence */
function stop(sentence) {
  console.error(`\n${sentence}`);
  process.exit(1);
}
