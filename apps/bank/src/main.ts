/** `npm run demo -- bank` */
import { setMaxListeners } from 'node:events';
import { DemoError, runDemo } from '@ds/demo';
import { Members } from './members.ts';
import { openPageProxy, type PageProxy } from './page-proxy.ts';
import { type Result, Story } from './story.ts';

/** Ends a run that hangs. Generous, because the machine may be busy. */
const TIMEOUT_MS = 480_000;
/** Transfers per second. It keeps about two cores busy. */
const DEFAULT_RATE = 60;

function summaryOf(result: Result, isExact: boolean): string {
  const { transfers, paid, repeated, reprinted, kills, checks } = result;
  const lines = checks.flatMap(({ name, claim, faults }) => [
    `  ${faults.length === 0 ? 'ok    ' : 'FAILED'} ${name.padEnd(13)} ${claim}`,
    ...faults.map((fault) => `           ${fault}`),
  ]);
  return `
${lines.join('\n')}

The audit ${isExact ? 'passed' : 'FAILED'}: ${paid} transfers were paid and ${transfers - paid} declined, through ${kills} kills.
Transfers that were sent again with the same id: ${repeated}. Receipts that were printed again: ${reprinted}.`;
}

await runDemo({
  help: `Runs the starter's bank on three processes. While customers send transfers, it kills members and
reshards the store. It then audits every record and job, and exits with 0 if all are as expected.

  --headless    exits after the audit, and serves no page
  --rate N      transfers per second, at most (default: ${DEFAULT_RATE})
  --port PORT   the port of the status page (default: a free one)
  --json        prints the result as JSON on the last line
`,
  options: { rate: [10, 10_000] },
  async run({ rate = DEFAULT_RATE, headless, json, port }, { say, signal, interrupted }) {
    const run = new AbortController();
    setMaxListeners(0, run.signal);
    const ended = new Promise<never>((_, reject) => {
      run.signal.addEventListener('abort', () => reject(run.signal.reason));
    });
    // The run also ends while nothing awaits this, which must not be an unhandled rejection.
    ended.catch(() => {});
    void interrupted.then(() => run.abort(signal.reason));
    const hang = new DemoError(`The demo did not end within ${TIMEOUT_MS / 1_000} s.`);
    const timer = setTimeout(() => run.abort(hang), TIMEOUT_MS).unref();

    const members = await Members.prepare(run);
    let page: PageProxy | undefined;
    try {
      if (!headless) {
        page = await openPageProxy(members, port);
        say(`Open the status page: ${page.url}`);
        say(`Its pages for stores and queues ask for this token: ${members.adminToken}\n`);
      }
      const result = await Promise.race([ended, new Story(members, say).tell(rate)]);
      clearTimeout(timer);
      const isExact = result.checks.every(({ faults }) => faults.length === 0);
      say(summaryOf(result, isExact));
      if (json) console.log(JSON.stringify(result));
      if (page) {
        say(`\nThe bank keeps running, with its status page at ${page.url}\nPress Ctrl-C to stop.`);
        await Promise.race([interrupted, ended]);
      }
      return isExact ? 0 : 1;
    } finally {
      run.abort(new DemoError('The demo has ended.'));
      page?.close();
      await members.close();
    }
  },
});
