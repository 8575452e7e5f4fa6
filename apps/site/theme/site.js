// Search, the menu on narrow screens, folded sections, and copy buttons.
import { find } from './ranking.js';

const RESULTS = 10;

const dialog = document.querySelector('dialog');
const input = dialog.querySelector('input');
const status = dialog.querySelector('[role=status]');
const list = dialog.querySelector('ol');

function element(name, properties, ...children) {
  const created = Object.assign(document.createElement(name), properties);
  created.append(...children);
  return created;
}

/** Links to the section that is named after the query, or else the one with the most matches. */
function resultItem(page, query) {
  const sections = page.sub_results.toSorted((a, b) => b.locations.length - a.locations.length);
  const named = sections.find(({ title }) => title.toLowerCase() === query.toLowerCase());
  const { url, title, excerpt, anchor } = named ?? sections[0] ?? page;
  const isSection = anchor && anchor.element !== 'h1';
  const heading = element('b', {}, isSection ? `${page.meta.title} › ${title}` : page.meta.title);
  // Pagefind escapes the excerpt's text, and adds only <mark>.
  const text = element('span', { innerHTML: excerpt });
  return element('li', {}, element('a', { href: isSection ? url : page.url }, heading, text));
}

async function search() {
  const query = input.value.trim();
  let items = [];
  let message = '';
  try {
    const pagefind = await import('../pagefind/pagefind.js');
    const results = query === '' ? [] : await find(pagefind, query);
    const pages = await Promise.all(results.slice(0, RESULTS).map((result) => result.data()));
    items = pages.map((page) => resultItem(page, query));
    const count = results.length === 1 ? '1 page' : `${results.length || 'No'} pages`;
    if (query !== '') message = `${count} for “${query}”`;
  } catch (error) {
    message = `Search failed. It needs an HTTP server, as from npm run docs. (${error.message})`;
  }
  if (input.value.trim() !== query) return;
  status.textContent = message;
  list.replaceChildren(...items);
}

function openSearch() {
  dialog.showModal();
  input.select();
}

input.addEventListener('input', search);
document.querySelector('.open-search').addEventListener('click', openSearch);
document.addEventListener('keydown', (event) => {
  const isShortcut = event.key === '/' || (event.key === 'k' && (event.ctrlKey || event.metaKey));
  if (!isShortcut || dialog.open) return;
  event.preventDefault();
  openSearch();
});
dialog.addEventListener('submit', (event) => {
  event.preventDefault();
  list.querySelector('a')?.click();
});
dialog.addEventListener('click', ({ target }) => {
  if (target === dialog || target.closest('a, button')) dialog.close();
});
dialog.addEventListener('keydown', (event) => {
  // Otherwise the first Escape would only clear the input.
  if (event.key === 'Escape') dialog.close();
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step === undefined) return;
  event.preventDefault();
  const stops = [input, ...list.querySelectorAll('a')];
  stops.at((stops.indexOf(document.activeElement) + step) % stops.length).focus();
});

const menuButton = document.querySelector('.open-menu');
menuButton?.addEventListener('click', () => {
  menuButton.ariaExpanded = String(document.body.classList.toggle('menu-open'));
  scrollTo(0, 0);
});

/** Not every browser opens a folded section when a link leads into it. */
function unfoldTarget() {
  const target = document.querySelector('details:not([open]) :target');
  if (!target) return;
  target.closest('details').open = true;
  target.scrollIntoView();
}
addEventListener('hashchange', unfoldTarget);
addEventListener('load', unfoldTarget);

const menu = document.querySelector('#site-menu');
const current = menu?.querySelector('[aria-current]');
if (current) menu.scrollTop = current.offsetTop - menu.clientHeight / 2;

for (const figure of navigator.clipboard ? document.querySelectorAll('.code:not(.output)') : []) {
  const button = element('button', { type: 'button' }, 'Copy');
  button.addEventListener('click', async () => {
    button.textContent = await navigator.clipboard
      .writeText(figure.querySelector('code').textContent)
      .then(
        () => 'Copied',
        () => 'Not allowed',
      );
  });
  button.addEventListener('blur', () => button.replaceChildren('Copy'));
  figure.append(button);
}
