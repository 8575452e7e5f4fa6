// The `ds` command of `@ds/kit`. It runs from the kit's bundle, beside `demo.js`.
import { fileURLToPath } from 'node:url';
import {
  createProgram,
  runProgram,
  UsageError,
} from '../../packages/internal/src/command/index.ts';
import { writeStarter } from './write-starter.mjs';

const beside = (/** @type {string} */ path) => new URL(path, import.meta.url);

if (process.argv[2] === 'demo') {
  // The demo parses its own options.
  process.argv.splice(2, 1);
  await import(beside('./demo.js').href);
} else {
  const program = createProgram('ds', 'Starts a project, or runs the demo.', 'commander');
  program
    .command('new <directory>')
    .description('Writes a small TypeScript service for one node or three, with a simulation test.')
    .action(createProject);
  program
    .command('demo')
    .description(
      'Runs a replicated key-value store in three processes, kills nodes during an import, and verifies that no record was lost. `ds demo --help` lists the options.',
    );
  await runProgram(program, (error) => ({ exitCode: error instanceof UsageError ? 2 : 1 }));
}

/**
 * @param {string} directory
 * @this {import('commander').Command}
 */
function createProject(directory) {
  if (!/^[^-]/.test(directory)) this.error(`expected a directory, got '${directory}'`);
  const [kit, template] = ['../../', '../starter'].map((path) => fileURLToPath(beside(path)));
  writeStarter(directory, { kit, template });
  console.log(`Created ${directory}. In that directory:

  npm install
  npm start          # one node
  npm run cluster    # three nodes
  npm test           # three simulated nodes, with power failures`);
}
