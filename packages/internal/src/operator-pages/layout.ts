/** The look of the operator pages. Each is one HTML string without external resources. */

const STYLE = `
:root { color-scheme: light dark; --line: #8884; --muted: #666; --accent: #2563eb; --good: #1a7f37; --bad: #cf222e }
@media (prefers-color-scheme: dark) { :root { --muted: #aaa; --accent: #6ea8fe; --good: #3fb950; --bad: #ff7b72 } }
* { box-sizing: border-box }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 70rem; margin: 0 auto; padding: 1rem }
h1 { font-size: 1.3rem; margin: 0 0 .5rem }
h2 { font-size: 1.1rem; margin: 1.5rem 0 .4rem }
h1, h2, li { overflow-wrap: anywhere }
a { color: var(--accent) }
.table { overflow-x: auto }
table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums }
th, td { text-align: left; vertical-align: top; padding: .35rem 1rem .35rem 0; border-bottom: 1px solid var(--line) }
td { unicode-bidi: isolate }
th { font-weight: 500 }
th, small, .muted { color: var(--muted) }
.good { color: var(--good) }
.bad { color: var(--bad) }
button, input { font: inherit; color: inherit; background: none; padding: .2rem .7rem; border: 1px solid var(--line); border-radius: .4rem }
button, summary { cursor: pointer }
button:hover { border-color: var(--accent) }
button:disabled { opacity: .4; cursor: default }
button[aria-pressed=true] { background: var(--accent); border-color: var(--accent); color: Canvas }
#problem { position: sticky; top: 0; margin: 0; background: Canvas }
.stale > :not(#problem) { opacity: .45 }
.stale > #problem { z-index: 1; margin-bottom: .5rem; background: inherit; font-weight: 600 }
#login { margin: 1rem 0 }`;

/** On a phone, shows each row of a table as a block. Its cells take their headings from `data-label`. */
export const STACKED_ROWS_STYLE = `
@media (max-width: 40rem) {
  tr { display: flex; flex-wrap: wrap; gap: .2rem 1.1rem; padding: .4rem 0 }
  tr:first-child { display: none }
  td { padding: 0; border: 0 }
  td:first-child { width: 100%; font-weight: 600 }
  td + td::before { content: attr(data-label); display: block; color: var(--muted); font-size: .8rem }
}`;

const PROBLEM = '<p id="problem" class="bad" role="alert"></p>';

const SIGN_IN = `<form id="login" hidden>
  <label>Token <input id="token" type="password" pattern="[ -~]*" autocomplete="off" required></label>
  <button>Sign in</button>
</form>`;

/** `el` adds strings as text nodes, so stored names and data are never parsed as HTML. */
const FUNCTIONS = `
const byId = (id) => document.getElementById(id);
const time = (ms) => new Date(ms).toLocaleString();
const tokenKey = 'token of ' + document.title;

function el(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children.filter((child) => child !== undefined));
  return element;
}

/** Replaces the children. The focus moves to the new button with the same name or text, if only one has it. */
function redraw(parent, ...children) {
  const focused = parent.contains(document.activeElement) ? document.activeElement : undefined;
  const labelOf = (control) => control.name || control.textContent;
  const alike = () => [...parent.querySelectorAll('button')].filter((each) => labelOf(each) === labelOf(focused));
  const wasUnique = focused !== undefined && alike().length === 1;
  parent.replaceChildren(...children);
  const successors = focused?.isConnected ? [focused] : wasUnique ? alike() : [];
  if (successors.length === 1) successors[0].focus({ preventScroll: true });
}

async function post(body) {
  const token = sessionStorage.getItem(tokenKey) ?? '';
  const headers = { 'content-type': 'application/json', authorization: 'Bearer ' + token };
  const url = location.origin + location.pathname + location.search;
  let response, answer;
  try {
    response = await fetch(url, { method: 'POST', headers, body, signal: AbortSignal.timeout(30000) });
    // A proxy answers for a server that is down, but not with JSON.
    answer = await response.json();
  } catch (cause) {
    const message = 'The server at ' + location.host + ' is down or unreachable. The page keeps trying.';
    throw Object.assign(new Error(message, { cause }), { isDown: true });
  }
  const wasAsking = !byId('login').hidden;
  byId('login').hidden = response.status !== 401;
  if (response.status === 401 && !wasAsking) {
    // Typing replaces the token that was refused.
    byId('token').focus();
    byId('token').select();
  }
  if (response.ok) return answer;
  const message = response.status === 401 && token === '' ? 'Enter the token.' : answer.error;
  throw Object.assign(new Error(message), { code: answer.code, status: response.status });
}`;

const POLLING = `
byId('login').onsubmit = (event) => {
  event.preventDefault();
  sessionStorage.setItem(tokenKey, byId('token').value.trim());
  // Polling resumes, in case the server is down just now. A refusal shows the form again.
  byId('login').hidden = true;
  refresh();
};
for (;;) {
  if (!document.hidden && byId('login').hidden) await refresh();
  await new Promise((resolve) => setTimeout(resolve, 2000));
}`;

/**
 * Fetches the page again and replaces its content. A browser's own reload would end on an error page
 * while the server is down, and never try again.
 */
const RELOADING = `<noscript><meta http-equiv="refresh" content="5"></noscript>
<script type="module">
let shownAt = new Date();
for (;;) {
  await new Promise((resolve) => setTimeout(resolve, 5000));
  try {
    const url = location.origin + location.pathname + location.search;
    const response = await fetch(url, { signal: AbortSignal.timeout(30000) });
    if (!response.ok) throw new Error('HTTP status ' + response.status);
    const next = new DOMParser().parseFromString(await response.text(), 'text/html');
    if (!next.getElementById('problem')) throw new Error('another page answered');
    document.title = next.title;
    document.querySelector('style').replaceWith(next.querySelector('style'));
    document.body.replaceWith(next.body);
    shownAt = new Date();
  } catch (error) {
    document.body.className = 'stale';
    document.getElementById('problem').textContent =
      'Not updated since ' + shownAt.toLocaleString() + ' (' + error.message + '). Retrying.';
  }
}
</script>`;

/** All parts are HTML, CSS or code, and are not escaped. */
interface PageParts {
  readonly title: string;
  /** @default the title */
  readonly heading?: string;
  readonly style: string;
  readonly body: string;
  /**
   * Must define `refresh`, which is called every two seconds, and can use `byId`, `el`, `redraw`,
   * `time` and `post`. A page without a script has no sign-in form, and reloads every five seconds.
   */
  readonly script?: string;
}

export function pageOf({ title, heading = title, style, body, script }: PageParts): string {
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
${script ? '' : RELOADING}
<link rel="icon" href="data:,">
<title>${title}</title>
<style>${STYLE}${style}</style>
<h1>${heading}</h1>
${PROBLEM}
${script ? SIGN_IN : ''}
${body}
${script ? `<script type="module">${FUNCTIONS}${script}${POLLING}</script>` : ''}
</html>
`;
}
