/** `npm run demo -- compose` */
import { fileURLToPath } from 'node:url';
import { DemoError, PageServer, runDemo, type Terminal } from '@ds/demo';
import { TRANSPORTS } from './deployment.ts';
import { Processes } from './processes.ts';
import { Simulated } from './simulated.ts';
import { type Check, tellStory } from './story.ts';

const CHOICES = [...TRANSPORTS, 'tabs'].join(', ');

/** Serves static files only: the nodes run in the visitor's tabs. */
async function serveTabs(port: number, { say, interrupted }: Terminal): Promise<number> {
  const directory = fileURLToPath(new URL('./web', import.meta.url));
  const page = await PageServer.listen({ directory, port, obey: () => undefined });
  say(`Open the first node: ${page.url}\nPress Ctrl-C to stop.`);
  await interrupted;
  await page.close();
  return 0;
}

await runDemo({
  help: `Three nodes that each use nine packages over one transport, and web processes without disks.
Kills a node, adds one and retires one, while web processes come and go. Checks each guarantee, and
exits with 0 if all hold. With --transport tabs, it serves a page instead, on which the nodes run in
your browser's tabs.

  --transport NAME   ${CHOICES} (default: websocket)
  --seed N           the simulator's seed (default: 1)
  --port PORT        the page's port, which is part of the origin that owns the data
  --json             prints the checks as JSON on the last line
`,
  options: { transport: 'text', seed: [0, 2 ** 32 - 1] },
  async run({ transport: name = 'websocket', seed = 1, json, port, headless }, terminal) {
    const { say, signal } = terminal;
    if (name === 'tabs' && headless)
      throw new DemoError('--transport tabs needs a browser; omit --headless.');
    if (name === 'tabs') return serveTabs(port, terminal);
    const transport = TRANSPORTS.find((each) => each === name);
    if (transport === undefined) {
      throw new DemoError(`--transport must be one of ${CHOICES}, got ${name}.`);
    }
    const nodes =
      transport === 'simulator' ? new Simulated(seed, say) : new Processes(transport, signal);
    const checks: Check[] = [];
    const check = (each: Check): void => {
      checks.push(each);
      say(`  ${each.holds ? 'ok    ' : 'FAILED'} ${each.package.padEnd(14)} ${each.observed}`);
    };
    try {
      await nodes.run(tellStory(nodes, { say, check }));
    } finally {
      await nodes.close();
    }
    const held = checks.filter(({ holds }) => holds).length;
    say(`\n${held} of ${checks.length} guarantees held (${transport}).`);
    if (json) console.log(JSON.stringify({ transport, checks }));
    return held === checks.length ? 0 : 1;
  },
});
