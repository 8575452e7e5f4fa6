/** What the pages of broker, saga and cluster share: access control, replies and their look. */
export { hasToken, isLoopback, secret } from './guard.ts';
export { pageOf, STACKED_ROWS_STYLE } from './layout.ts';
export { type Answer, bodyOf, listenerOf, PAGE_HEADERS, replyTo, type Site } from './site.ts';
