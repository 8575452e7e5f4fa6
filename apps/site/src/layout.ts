/** The HTML around every page: header, sidebar, outline and search dialog. */
import { escapeHtml, hrefTo } from './html.ts';
import { LAB_URL } from './links.ts';
import { type Group, type Item, REFERENCE_URL, type Section } from './navigation.ts';

export interface Page {
  readonly url: string;
  /** The sidebar's entry for this page. @default url */
  readonly listedUrl?: string;
  readonly title: string;
  /** The page's own HTML. */
  readonly content: string;
}

export function layout(page: Page, sections: readonly Section[]): string {
  const { url, listedUrl = url, content } = page;
  const to = (target: string): string => escapeHtml(hrefTo(url, target));
  const holds = ({ items }: Group): boolean => items.some((item) => item.url === listedUrl);
  // A reference page is also listed under its package, which comes first.
  const section = sections.findLast(({ groups }) => groups.some(holds));
  const group = section?.groups.find(holds);
  // Many packages have a page named "Errors", so the title also names the group.
  const isClear = !group || group === section?.groups[0] || page.title.includes(group.title);
  const title = isClear ? page.title : `${page.title} · ${group.title}`;

  const link = (item: Item, current: string | false): string =>
    `<a href="${to(item.url)}"${current ? ` aria-current="${current}"` : ''}>${escapeHtml(item.title)}</a>`;
  const tabs = [...sections, { title: 'Lab', url: LAB_URL }]
    .map((each) => link(each, each === section && 'true'))
    .join('');
  const sidebar = (section?.groups ?? []).map((each) => {
    const items = each.items.map(
      (item) =>
        `<li>${link(item, item.url === listedUrl && (url === listedUrl ? 'page' : 'true'))}</li>`,
    );
    const isOpen = each === group || section === sections[0];
    return `<details${isOpen ? ' open' : ''}><summary>${escapeHtml(each.title)}</summary><ul>${items.join('')}</ul></details>`;
  });
  const position = group?.items.findIndex((item) => item.url === url) ?? 0;
  const neighbour = (offset: number, rel: string, label: string): string => {
    const item = group?.items[position + offset];
    if (!item || url !== listedUrl) return '';
    return `<a rel="${rel}" href="${to(item.url)}"><small>${label}</small>${escapeHtml(item.title)}</a>`;
  };

  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title data-pagefind-meta="title">${escapeHtml(title)}</title>
<link rel="icon" href="${to('theme/icon.svg')}">
<link rel="stylesheet" href="${to('theme/site.css')}">
<script type="module" src="${to('theme/site.js')}"></script>
</head>
<body class="${url === 'index.html' ? 'home' : section ? 'page' : 'wide'}">
<a class="skip" href="#main-content">Skip to content</a>
<header>
<a class="brand" href="${to('index.html')}"><img src="${to('theme/icon.svg')}" alt="" width="24" height="24">@ds</a>
<nav class="tabs" aria-label="Sections">${tabs}</nav>
<button type="button" class="open-search" aria-keyshortcuts="/">Search <kbd aria-hidden="true">/</kbd></button>
${section ? '<button type="button" class="open-menu" aria-expanded="false" aria-controls="site-menu">Menu</button>' : ''}
</header>
<div class="columns">
${section ? `<nav id="site-menu" aria-label="${section.title}">${sidebar.join('')}</nav>` : ''}
<main id="main-content" tabindex="-1">
<article${section ? ` data-pagefind-body data-pagefind-filter="kind:${kindOf(url, section)}"` : ''}>${content}</article>
<nav class="pager" aria-label="Previous and next page">${neighbour(-1, 'prev', 'Previous')}${neighbour(1, 'next', 'Next')}</nav>
</main>
${outline(content)}
</div>
<dialog aria-label="Search">
<form method="dialog" role="search"><input type="search" aria-label="Search the documentation" placeholder="Search the documentation" autocomplete="off"><button type="button">Close</button></form>
<p role="status"></p>
<ol></ol>
</dialog>
</body>
</html>
`;
}

/** Search ranks a page by its kind; see theme/ranking.js. */
function kindOf(url: string, section: Section): string {
  if (url.endsWith('/CHANGELOG.html')) return 'changelog';
  // These mention every topic in order to link to it, and would otherwise outrank its guide.
  if (url === 'index.html' || url === REFERENCE_URL) return 'contents';
  if (section.title === 'Contributors') return 'internals';
  return section.title === 'Reference' ? 'reference' : 'guide';
}

function outline(content: string): string {
  const items = Array.from(
    content.matchAll(/<h2 id="([^"]*)">(.*?)<\/h2>/g),
    ([, id, html = '']) => `<li><a href="#${id}">${html.replace(/<[^>]*>/g, '')}</a></li>`,
  );
  if (items.length < 2) return '';
  return `<nav class="outline" aria-label="On this page"><p>On this page</p><ul>${items.join('')}</ul></nav>`;
}
