/**
 * Reads the build that a server of Next.js runs: its identity, and the pages that it prerendered.
 *
 * A page misses the revalidations since its build began. File times cannot tell when that was,
 * because a deploy may reset them, so the handler writes the time into the build.
 *
 * Source: server/lib/incremental-cache/file-system-cache.ts of Next.js 16.0 and 16.5.
 */
import { crc32 } from '@ds/internal';

/** The part of its file system that Next.js passes to a handler. */
export interface BuildFiles {
  /** Without an encoding, it returns bytes. */
  readFile(path: string, encoding: 'utf8'): Promise<unknown>;
  /** Creates a directory unless it exists. Used only during the build. */
  mkdir?(path: string): Promise<unknown>;
  /** Used only during the build. */
  writeFile?(path: string, text: string): Promise<unknown>;
  /** Gives the age of a build that ran without the handler. */
  stat?(path: string): Promise<{ readonly mtime: Date }>;
}

export interface Build {
  /** Differs between builds, even if they have the same `BUILD_ID` and `deploymentId`. */
  readonly id: string;
  /** When the prerendering began. If that is unknown, 1, which precedes every revalidation. */
  readonly startedAtMs: number;
  /** Whether `startedAtMs` is known. It is not if the build ran without the handler. */
  readonly isDated: boolean;
  /** `startedAtMs` if it is known, or else a file's time. A page's `revalidate` counts from it. */
  readonly lastModified: number;
  /** Whether each server keeps the results of `'use cache'` in its own memory. */
  readonly hasLocalUseCache: boolean;
  /** Whether it prerendered the page with this cache key, or found that there is none. */
  has(key: string): boolean;
  /** Whether Next.js may answer a cache miss with 404, instead of rendering the page. */
  needsEntry(key: string): boolean;
  /** Resolves to a page's value, to null for `notFound`, and to undefined if it has no files. */
  page(key: string, kind: string | undefined): Promise<unknown>;
  /** The tags of all its pages. The first call reads one small file for each page. */
  tags(): Promise<ReadonlySet<string>>;
}

interface PrerenderManifest {
  readonly routes?: Record<
    string,
    { readonly srcRoute: string; readonly dataRoute?: string | null }
  >;
  /** `fallback` is false for `dynamicParams = false`, and a string if there is a prerendered shell. */
  readonly dynamicRoutes?: Record<string, { readonly fallback: unknown }>;
  readonly notFoundRoutes?: readonly string[];
  /** Random keys, which each clean build generates. */
  readonly preview?: object;
}

/** In `pages`, which `output: 'standalone'` copies whole. */
const START_FILE = 'pages/ds-cache-build-time.txt';

/**
 * Tells this build from others with its name. A build that has only the file above gets no
 * fingerprint, so that it keeps the keys under which its pages are cached.
 */
const FINGERPRINT_FILE = 'pages/ds-cache-build-fingerprint.txt';

/** Next.js writes it once, at the start of each build. */
const FIRST_FILE = '../diagnostics/framework.json';

/** Later versions of Next.js 16 put this in front of a page's path. */
const ROUTE_SCOPE = /^\/route-cache\/\w+\/\w+\/\$/;

/** The path of the page with this cache key, which is the same in all builds. */
function pathOf(key: string): string {
  return key.replace(ROUTE_SCOPE, '');
}

export function pathTagOf(key: string): string {
  return `next1:path:${pathOf(key)}`;
}

/** The tags that Next.js lists in the headers of a page. */
export function tagsOf(page: unknown): string[] {
  const header: unknown = Object(page).headers?.['x-next-cache-tags'];
  return typeof header === 'string' ? header.split(',') : [];
}

/** Whether this process is part of `next build`. */
export function isBuilding(): boolean {
  return process.env.NEXT_PHASE === 'phase-production-build';
}

/**
 * Resolves to the start of the running build. Each of its workers creates a handler before it
 * renders, and the first one records the time.
 */
export async function dateBuild(
  fs: BuildFiles,
  serverDistDir: string,
  nowMs: number,
): Promise<number> {
  const files = filesIn(fs, serverDistDir);
  try {
    // With `cleanDistDir: false`, the file may be that of the previous build.
    const isLeftOver =
      (await files.modifiedAtMs(START_FILE)) < (await files.modifiedAtMs(FIRST_FILE));
    const recordedMs = Number(await files.text(START_FILE));
    if (recordedMs > 0 && !isLeftOver) return recordedMs;

    await fs.mkdir?.(`${serverDistDir}/pages`);
    const write = (name: string) => fs.writeFile?.(`${serverDistDir}/${name}`, `${nowMs}`);
    await Promise.all([write(START_FILE), write(FINGERPRINT_FILE)]);
    // Workers that start together all write, and the last one counts.
    return Number(await files.text(START_FILE)) || nowMs;
  } catch (error) {
    console.warn('@ds/cache: could not record the time of the build', error);
    return nowMs;
  }
}

/**
 * Resolves to undefined under the dev server, and early in a build.
 * @param maxMemoryBytes the server's `cacheMaxMemorySize`, which may have changed since the build
 */
export async function readBuild(
  fs: BuildFiles,
  serverDistDir: string,
  maxMemoryBytes: number | undefined,
): Promise<Build | undefined> {
  const files = filesIn(fs, serverDistDir);
  const id = await files.text('../BUILD_ID');
  if (id === undefined) return undefined;
  const { config = {} } = await files.json('../required-server-files.json');
  const manifest: PrerenderManifest = await files.json('../prerender-manifest.json');
  const { routes = {}, dynamicRoutes = {}, notFoundRoutes = [] } = manifest;
  // Next.js sets the variable from its settings, except under `useSkewCookie`.
  const deploymentId: unknown = process.env.NEXT_DEPLOYMENT_ID || config.deploymentId;

  const locales: readonly string[] = config.i18n?.locales ?? [];
  const shells = Object.keys(dynamicRoutes)
    .filter((route) => typeof dynamicRoutes[route]!.fallback === 'string')
    .flatMap((route) => [route, ...locales.map((locale) => `/${locale}${route}`)]);
  // Only listed pages are read, so a request cannot name another file.
  const pages = pageKeysOf([...Object.keys(routes), ...shells, ...notFoundRoutes]);
  const notFound = pageKeysOf(notFoundRoutes);
  // Before 16.4, the App Router takes a page of a closed route that has no entry for an unlisted one.
  const closed = pageKeysOf(
    Object.keys(routes).filter((path) => {
      const { srcRoute, dataRoute } = routes[path]!;
      return dynamicRoutes[srcRoute]?.fallback === false && !dataRoute?.endsWith('.json');
    }),
  );

  const startedAtMs = Number(await files.text(START_FILE));
  // A build that ran without the handler has no start time.
  const fingerprint = startedAtMs
    ? await files.text(FINGERPRINT_FILE)
    : manifest.preview && checksumOf(manifest.preview);
  let tags: Promise<ReadonlySet<string>> | undefined;
  return {
    id:
      id.trim() + (deploymentId ? `/${deploymentId}` : '') + (fingerprint ? `@${fingerprint}` : ''),
    startedAtMs: startedAtMs || 1,
    isDated: startedAtMs > 0,
    // Reproducible images date their files at 0, which Next.js would take for "now".
    lastModified: startedAtMs || (await files.modifiedAtMs('../BUILD_ID')) || 1,
    hasLocalUseCache:
      Boolean(config.cacheComponents || config.experimental?.useCache) &&
      !config.cacheHandlers?.default &&
      (maxMemoryBytes ?? config.cacheMaxMemorySize) !== 0,
    has: (key) => pages.has(pathOf(key)),
    needsEntry: (key) => notFound.has(pathOf(key)) || closed.has(pathOf(key)),
    page: async (key, kind) => (notFound.has(pathOf(key)) ? null : readPage(files, key, kind)),
    tags() {
      tags ??= readTags(files, pages).catch((error: unknown) => {
        tags = undefined;
        throw error;
      });
      return tags;
    },
  };
}

type Files = ReturnType<typeof filesIn>;

/** An absent file reads as undefined, or as an empty object, and its time is 0. */
function filesIn(fs: BuildFiles, directory: string) {
  const read = (name: string, encoding?: 'utf8'): Promise<unknown> =>
    fs.readFile(`${directory}/${name}`, encoding!).catch(unlessAbsent);
  const text = async (name: string) => (await read(name, 'utf8'))?.toString();
  return {
    bytes: read,
    text,
    json: async (name: string) => JSON.parse((await text(name)) ?? '{}'),
    async modifiedAtMs(name: string): Promise<number> {
      const stats = await fs.stat?.(`${directory}/${name}`).catch(unlessAbsent);
      return stats?.mtime.getTime() ?? 0;
    },
  };
}

async function readPage(files: Files, key: string, kind: string | undefined): Promise<unknown> {
  const base = (kind === 'PAGES' ? 'pages' : 'app') + pathOf(key);
  const { headers, status, postponed, segmentPaths, routeCache } = await files.json(`${base}.meta`);
  // Two routes can match one path, and the files belong to one of them.
  if (routeCache !== undefined && routeCache.key !== key) return undefined;

  if (kind === 'APP_ROUTE') {
    const body = await files.bytes(`${base}.body`);
    return body && { kind, body, headers, status };
  }

  const html = await files.text(`${base}.html`);
  if (html === undefined) return undefined;
  const page = { kind, html, headers, status };
  if (kind === 'PAGES') return { ...page, pageData: await files.json(`${base}.json`) };

  // A partly prerendered page has no complete payload. Next.js 16.0 has one for prefetching.
  const rscData =
    (await files.bytes(`${base}.prefetch.rsc`)) ??
    (postponed ? undefined : await files.bytes(`${base}.rsc`));
  const segmentData = segmentPaths && new Map<string, unknown>();
  for (const path of segmentPaths ?? []) {
    segmentData.set(path, await files.bytes(`${base}.segments${path}.segment.rsc`));
  }
  return { ...page, rscData, postponed, segmentData };
}

async function readTags(files: Files, pages: Iterable<string>): Promise<ReadonlySet<string>> {
  const tags = new Set<string>();
  for (const key of pages) {
    tags.add(pathTagOf(key));
    for (const tag of tagsOf(await files.json(`app${key}.meta`))) tags.add(tag);
  }
  return tags;
}

/** As `normalizePagePath` of Next.js. */
function pageKeysOf(paths: readonly string[]): ReadonlySet<string> {
  const keys = paths.map((path) => {
    if (path === '/') return '/index';
    return /^\/index(\/|$)/.test(path) ? `/index${path}` : path;
  });
  return new Set(keys);
}

function checksumOf(value: object): number {
  return crc32(new TextEncoder().encode(JSON.stringify(value)));
}

function unlessAbsent(error: unknown): undefined {
  if (Object(error).code !== 'ENOENT') throw error;
}
