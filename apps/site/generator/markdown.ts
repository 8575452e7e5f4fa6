/** Renders Markdown as a git host would, with highlighted code, diagrams and the site's links. */
import { renderMermaidSVG } from 'beautiful-mermaid';
import Slugger from 'github-slugger';
import hljs from 'highlight.js/lib/common';
import Parser, { type MarkdownIt, type Token } from 'markdown-it';
import { escapeHtml, hrefTo } from '../src/html.ts';
import { isExternal, type Links } from '../src/links.ts';

/** Any other tag is text, such as the `<T>` of a generic type. */
const ALLOWED_TAG = /^<\/?(sup|sub|br|kbd) ?\/?>$/;

/** A diagram that would have to shrink further scrolls sideways, so that its text stays readable. */
const MIN_DIAGRAM_SCALE = 0.8;

/** The environment of each call must have the `file` that holds the text and the page's `url`. */
export function createMarkdown(links: Links): MarkdownIt {
  const markdown = new Parser({ html: true }).disable('html_block');

  markdown.core.ruler.push('site', ({ tokens, env }) => {
    const { file, url } = env as { file: string; url: string };
    const slugger = new Slugger();
    for (const [index, token] of tokens.entries()) {
      if (token.type === 'heading_open') {
        token.attrSet('id', slugger.slug(textOf(tokens[index + 1]!)));
      }
      for (const child of token.children ?? []) {
        const attribute = child.type === 'image' ? 'src' : 'href';
        const href = child.attrGet(attribute);
        if (typeof href !== 'string' || isExternal(href)) continue;
        child.attrSet(attribute, hrefTo(url, links.resolve(file, href)));
      }
    }
  });

  const { rules } = markdown.renderer;
  rules.html_inline = (tokens, index) => {
    const { content } = tokens[index]!;
    if (content.startsWith('<!--')) return '';
    return ALLOWED_TAG.test(content) ? content : escapeHtml(content);
  };
  // What may scroll sideways is focusable, so that the keyboard can scroll it.
  rules.table_open = () => '<div class="table" tabindex="0"><table>';
  rules.table_close = () => '</table></div>';
  rules.fence = (tokens, index) => {
    const { info, content } = tokens[index]!;
    const [language = ''] = info.trim().split(' ');
    if (language === 'mermaid') return diagram(content);
    const title = info.match(/ title=(\S+)/)?.[1];
    const caption = title ? `<figcaption>${escapeHtml(title)}</figcaption>` : '';
    const code = `<pre tabindex="0"><code>${highlight(content, language)}</code></pre>`;
    return `<figure class="code${language === 'text' ? ' output' : ''}">${caption}${code}</figure>\n`;
  };
  return markdown;
}

/** Returns HTML. */
export function highlight(code: string, language: string): string {
  if (!hljs.getLanguage(language)) return escapeHtml(code);
  return hljs.highlight(code, { language, ignoreIllegals: true }).value;
}

function textOf(inline: Token): string {
  return (inline.children ?? []).map(({ content }) => content).join('');
}

/** Mermaid's `accTitle` becomes the text alternative. The colours come from the style sheet. */
function diagram(source: string): string {
  const [line = '', label = 'Diagram'] = source.match(/^\s*accTitle: (.*)$/m) ?? [];
  const svg = renderMermaidSVG(source.replace(line, ''), {
    bg: 'var(--page)',
    fg: 'var(--text)',
    line: 'var(--faint)',
    muted: 'var(--faint)',
    accent: 'var(--link)',
    surface: 'var(--panel)',
    border: 'var(--link)',
    transparent: true,
    padding: 8,
    layerSpacing: 24,
  })
    // The renderer imports a web font, and the site must work offline.
    .replace(/@import url\(.*?\);/g, '');
  const minWidth = Math.floor(Number(svg.match(/ width="([\d.]+)"/)![1]) * MIN_DIAGRAM_SCALE);
  return `<figure class="diagram" style="--min-width: ${minWidth}px" tabindex="0" role="img" aria-label="${escapeHtml(label)}">${svg}</figure>\n`;
}
