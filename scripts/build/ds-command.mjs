// The `ds` command of `@ds/kit`. It runs from the kit's bundle, beside `demo.js`.
const USAGE = `usage: ds demo [OPTIONS]

Runs a replicated key-value store in three processes, kills nodes during an import, and verifies
that no record was lost. \`ds demo --help\` lists the options.`;

const [command] = process.argv.splice(2, 1);
if (command === 'demo') {
  await import(new URL('./demo.js', import.meta.url).href);
} else if (command === '--help' || command === '-h') {
  console.log(USAGE);
} else {
  console.error(command === undefined ? USAGE : `unknown command: ${command}\n${USAGE}`);
  process.exitCode = 2;
}
