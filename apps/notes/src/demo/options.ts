/** The demo's command line. */
import type { DemoOptions } from '@ds/demo';

export const HELP = `Serves notes that several people write at once, each in a browser.

Usage: npm run demo -- notes [options]

  --headless       open two pages in Chromium that write apart and together, and end with an exit
                   code: 0 only if both agree, also after a server was killed and all restarted
  --json           with --headless: print the result as one JSON document, as the last line
  --screenshot DIR with --headless: keep pictures of the pages in DIR
  --port PORT      the page's port (default: a free one)
  --data DIR       keep the notes in DIR (default: a temporary directory, removed at the end)
  --help           show this text
`;

export const OPTIONS = { data: 'text', screenshot: 'text' } as const;

export type Options = DemoOptions<typeof OPTIONS>;
