/**
 * Builds the site:
 *
 * 1. Collect the Markdown files, and render the reference from the doc comments.
 * 2. Follow their links, and add a page for each source file and folder that they name.
 * 3. Eleventy renders all pages into the layout. Images, the theme, the lab and the redirects from
 *    moved sections are added.
 * 4. Check every link, and let Pagefind write the search index.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix, relative, resolve } from 'node:path';
import Eleventy from '@11ty/eleventy';
import type { MarkdownIt } from 'markdown-it';
import * as pagefind from 'pagefind';
import { escapeHtml } from '../src/html.ts';
import { layout, type Page } from '../src/layout.ts';
import { brokenLinks } from '../src/link-check.ts';
import { Links, pageUrl, sourceUrl } from '../src/links.ts';
import { readMoves, writeRedirects } from '../src/moved.ts';
import { packageOrder, REFERENCE_URL, type Section, sectionsOf } from '../src/navigation.ts';
import { type Module, referenceIndex, referencePages } from '../src/reference.ts';
import { partsOf } from '../src/reference-parts.ts';
import { withTiers } from '../src/reference-tiers.ts';
import {
  type EntryPoint,
  entriesOf,
  entryPoints,
  filesUnder,
  markdownFiles,
} from '../src/repository.ts';
import { createMarkdown, highlight } from './markdown.ts';

/** A page before it is rendered. Relative links in `text` start from `file`. */
interface Template {
  readonly format: 'md' | 'html';
  readonly file: string;
  readonly url: string;
  readonly listedUrl?: string;
  readonly title: string;
  readonly text: string;
}

const ROOT = resolve(import.meta.dirname, '../../..');
const SITE = join(ROOT, 'apps/site');

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

/** Replaces `output` by the site. Returns the number of pages, and the broken links. */
export async function build(
  output: string,
  progress: (step: string) => void,
): Promise<{ pages: number; broken: string[] }> {
  const entries = entryPoints(ROOT);
  const links = new Links(ROOT, entries);
  const markdown = createMarkdown(links);

  progress('reading the doc comments');
  const manual = markdownFiles(ROOT).map((file) => markdownPage(file, pageUrl(file), read(file)));
  const modules = withTiers(entries, await cachedModules(entries), manual);

  progress('writing the pages');
  // Links must know the page of every export before the first one is resolved.
  const parts = entries.map(({ url }, index) => partsOf(url, modules[index]!));
  for (const [index, { url }] of entries.entries()) {
    for (const part of parts[index]!) {
      for (const { name } of part.exports) links.move(url, name, part.url);
    }
  }
  // An export of several packages belongs to the one that declares it.
  for (const isOwn of [true, false]) {
    for (const [index, { folder, url }] of entries.entries()) {
      for (const { file, name } of modules[index]!.exports) {
        if (file.startsWith(`${folder}/`) === isOwn) links.declare(file, name, url);
      }
    }
  }
  const order = packageOrder(manual, entries);
  const render = markdown.render.bind(markdown);
  const templates: Template[] = [
    ...manual,
    markdownPage('README.md', REFERENCE_URL, referenceIndex(entries, modules, order)),
    ...entries.flatMap((entry, index) =>
      referencePages(entry, modules[index]!, parts[index]!, render, links).map(
        ({ url, title, html }): Template => ({
          format: 'html',
          file: entry.file,
          url,
          listedUrl: entry.url,
          title,
          text: html,
        }),
      ),
    ),
  ];
  const moves = readMoves(ROOT).map(({ from, to }) => ({
    from,
    to: links.resolve('README.md', to),
  }));
  // Parsing a page resolves its links.
  const parse = ({ text, file, url }: Template) => markdown.parse(text, { file, url });
  for (const page of manual) parse(page);
  for (const folder of links.folders) {
    const page = folderPage(folder);
    parse(page);
    templates.push(page);
  }
  templates.push(...Array.from(links.sources, sourcePage));

  rmSync(output, { recursive: true, force: true });
  await writePages(templates, sectionsOf(manual, entries), markdown, output);
  writeRedirects(output, moves);
  for (const image of links.images) cpSync(join(ROOT, image), join(output, image));
  cpSync(join(SITE, 'theme'), join(output, 'theme'), { recursive: true });

  progress('building the lab');
  const vite = [join(ROOT, 'node_modules/vite/bin/vite.js'), 'build', 'apps/lab/web'];
  const flags = ['--outDir', join(output, 'lab'), '--emptyOutDir', '--logLevel', 'error'];
  const env = { ...process.env, VITE_DOCS_URL: '../index.html' };
  execFileSync(process.execPath, [...vite, ...flags], { cwd: ROOT, env, stdio: 'inherit' });

  progress('checking the links, and indexing');
  const broken = brokenLinks(output);
  await writeSearchIndex(output);
  return { pages: templates.length, broken };
}

/** TypeDoc takes most of a build, so its result is kept until a source file changes. */
async function cachedModules(entries: readonly EntryPoint[]): Promise<Module[]> {
  const inputs = [
    ...filesUnder(ROOT, 'packages').filter((file) => /^packages\/[^/]+\/src\//.test(file)),
    ...['doc-comments.ts', 'required-options.ts', 'signatures.ts', 'pnpm-lock.yaml'].map(
      (name) => `apps/site/generator/${name}`,
    ),
  ];
  const hash = createHash('sha256').update(JSON.stringify([entries, inputs]));
  for (const file of inputs) hash.update(read(file));
  const cache = join(SITE, '.ds/reference', `${hash.digest('hex')}.json`);
  if (existsSync(cache)) return JSON.parse(readFileSync(cache, 'utf8'));

  const { readModules } = await import('./doc-comments.ts');
  const modules = await readModules(ROOT, entries);
  rmSync(dirname(cache), { recursive: true, force: true });
  mkdirSync(dirname(cache), { recursive: true });
  writeFileSync(cache, JSON.stringify(modules));
  return modules;
}

function markdownPage(file: string, url: string, text: string): Template {
  const heading = text.match(/^# (.*)$/m)?.[1]?.replaceAll('`', '') ?? file;
  const title = file.endsWith('CHANGELOG.md') ? 'Changelog' : heading;
  return { format: 'md', file, url, title, text };
}

function folderPage(folder: string): Template {
  const items = entriesOf(ROOT, folder).map(({ path, isFolder }) => {
    const name = posix.basename(path);
    // Linking subfolders would add whole trees of test data to the site.
    return isFolder ? `- \`${name}/\`` : `- [\`${name}\`](${encodeURIComponent(name)})`;
  });
  const text = `# \`${folder}\`\n\n${items.join('\n')}\n`;
  return markdownPage(`${folder}/README.md`, sourceUrl(folder), text);
}

function sourcePage(file: string): Template {
  const code = read(file).trimEnd();
  const numbers = code
    .split('\n')
    .map((_, index) => `<span id="L${index + 1}">${index + 1}</span>`);
  const html = highlight(code, posix.extname(file).slice(1));
  const text = `<h1>${escapeHtml(file)}</h1>
<div class="listing"><pre aria-hidden="true">${numbers.join('\n')}</pre><pre tabindex="0"><code>${html}</code></pre></div>`;
  return { format: 'html', file, url: sourceUrl(file), title: file, text };
}

async function writePages(
  templates: readonly Template[],
  sections: readonly Section[],
  markdown: MarkdownIt,
  output: string,
): Promise<void> {
  // The pages are all over the repository, so they are virtual templates of an empty folder.
  const input = join(SITE, '.ds/input');
  mkdirSync(input, { recursive: true });
  const eleventy = new Eleventy(relative('.', input), relative('.', output), {
    quietMode: true,
    config(config) {
      config.setUseGitIgnore(false);
      config.setLibrary('md', markdown);
      config.addTemplate('_includes/page.11ty.js', (page: Page) => layout(page, sections));
      for (const [index, { format, text, ...data }] of templates.entries()) {
        config.addTemplate(`${index}.${format}`, text, {
          ...data,
          permalink: data.url,
          layout: 'page.11ty.js',
          // No template language runs on the text, so `{{` stays as it is.
          templateEngineOverride: format === 'md' ? 'md' : false,
          eleventyExcludeFromCollections: true,
        });
      }
    },
  });
  eleventy.disableLogger();
  await eleventy.write();
}

async function writeSearchIndex(output: string): Promise<void> {
  const check = <T extends { errors: string[] }>(result: T): T => {
    if (result.errors.length > 0) throw new Error(`Pagefind failed: ${result.errors.join('; ')}`);
    return result;
  };
  try {
    const { index } = check(await pagefind.createIndex());
    const glob = '{*.html,{docs,packages,apps,api}/**/*.html}';
    check(await index!.addDirectory({ path: output, glob }));
    check(await index!.writeFiles({ outputPath: join(output, 'pagefind') }));
  } finally {
    await pagefind.close();
  }
}
