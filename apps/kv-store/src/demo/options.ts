/** The demo's command line. */
import type { DemoOptions } from '@ds/demo';

export const HELP = `Runs a three-node key-value store on this machine, imports the world's cities
while nodes are being killed, added and removed, and verifies that nothing was lost.

Usage: npm run demo -- [options]
       ds demo [options]

  --headless       exit when done, with code 0 only if nothing was lost
  --json           print the result as one JSON document, as the last line
  --port PORT      the dashboard's port (default: a free one)
  --data DIR       keep the nodes' data in DIR, and reuse the data that an earlier run with at most as
                   many records left there (default: a temporary directory, removed at the end)
  --records N      import only the first N records (default: all)
  --count-syncs    count every node's fsync and fdatasync calls with strace
  --server FILE    run this server instead of the built one
  --help           show this text
`;

export const OPTIONS = {
  data: 'text',
  records: [1_000, 10_000_000],
  'count-syncs': 'switch',
  server: 'text',
} as const;

export type Options = DemoOptions<typeof OPTIONS>;
