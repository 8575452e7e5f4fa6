/** `npm run demo -- compose` */
import { DemoError, runDemo } from '@ds/demo';
import { TRANSPORTS } from './deployment.ts';
import { Processes } from './processes.ts';
import { Simulated } from './simulated.ts';
import { type Check, tellStory } from './story.ts';

await runDemo({
  help: `Three nodes that each use nine packages over one transport. Kills a node, checks each
package's guarantee, and exits with 0 if all hold. It has no page, so it is always headless.

  --transport NAME   ${TRANSPORTS.join(', ')} (default: websocket)
  --seed N           the simulator's seed (default: 1)
  --json             prints the checks as JSON on the last line
`,
  options: { transport: 'text', seed: [0, 2 ** 32 - 1] },
  async run({ transport: name = 'websocket', seed = 1, json }, { say, signal }) {
    const transport = TRANSPORTS.find((each) => each === name);
    if (transport === undefined) {
      throw new DemoError(`--transport must be one of ${TRANSPORTS.join(', ')}, got ${name}.`);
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
