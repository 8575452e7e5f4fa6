/** Locates Chromium, for browser-driven demos and page tests. */
import { existsSync } from 'node:fs';

const PATHS = ['/usr/bin/chromium', '/usr/bin/chromium-browser'];

/** The executable at `CHROMIUM_PATH` or a Debian default path; undefined if there is none. */
export function findChromium(): string | undefined {
  const { CHROMIUM_PATH } = process.env;
  return [...(CHROMIUM_PATH ? [CHROMIUM_PATH] : []), ...PATHS].find((path) => existsSync(path));
}
