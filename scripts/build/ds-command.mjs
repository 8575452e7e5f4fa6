// The `ds` command of `@ds/kit`. It runs from the kit's bundle, beside `demo.js`.
import { fileURLToPath } from 'node:url';
import { writeStarter } from '../starter/write-starter.mjs';

const USAGE = `usage: ds new DIRECTORY
       ds demo [OPTIONS]

new   Writes a small TypeScript service that runs on one node or three, with a simulation test.
demo  Runs a replicated key-value store in three processes, kills nodes during an import, and
      verifies that no record was lost. \`ds demo --help\` lists the options.`;

const isHelp = (/** @type {string} */ word) => word === '--help' || word === '-h';
const beside = (/** @type {string} */ path) => new URL(path, import.meta.url);

const [command] = process.argv.splice(2, 1);
const args = process.argv.slice(2);
if (command === 'demo') await import(beside('./demo.js').href);
else if (isHelp(command) || (command === 'new' && args.some(isHelp))) console.log(USAGE);
else if (command === 'new') createProject();
else fail(command === undefined ? USAGE : `unknown command: ${command}\n${USAGE}`, 2);

function createProject() {
  const [directory] = args;
  if (args.length !== 1 || !/^[^-]/.test(directory)) {
    return fail(`ds new takes one directory, got: ${args.join(' ') || 'nothing'}\n${USAGE}`, 2);
  }
  try {
    const [kit, template] = ['../../', '../starter'].map((path) => fileURLToPath(beside(path)));
    writeStarter(directory, { kit, template });
  } catch (error) {
    return fail(`ds new: ${error.message}`, 1);
  }
  console.log(`Created ${directory}. In that directory:

  npm install
  npm start          # one node
  npm run cluster    # three nodes
  npm test           # three simulated nodes, with power failures`);
}

function fail(message, code) {
  console.error(message);
  process.exitCode = code;
}
