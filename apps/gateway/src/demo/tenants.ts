/** The demo's callers, plans and routes. */
import type { Plan, Settings } from '@ds/gateway';

export interface Tenant {
  readonly isGood: boolean;
  readonly plan: 'customer' | 'bulk';
  readonly perSecond: number;
  readonly paths: readonly string[];
}

const SHOPPING = ['bread', 'butter', 'cheese', 'coffee'].map((each) => `/prices/${each}`);
const customer = { isGood: true, plan: 'customer', perSecond: 60 } as const;

export const TENANTS: Readonly<Record<string, Tenant>> = {
  ada: { ...customer, paths: [...SHOPPING, '/search?for=tea', '/orders/ada'] },
  ben: { ...customer, paths: [...SHOPPING, '/search?for=oli', '/orders/ben'] },
  cleo: { ...customer, paths: [...SHOPPING, '/search?for=hon', '/orders/cleo'] },
  // Sends five times its limit.
  scraper: { isGood: false, plan: 'customer', perSecond: 500, paths: SHOPPING },
  // Stays within its limit, but exceeds the capacity of the search service.
  crawler: { isGood: false, plan: 'bulk', perSecond: 300, paths: ['/search?for=e'] },
};

export const PLANS: Readonly<Record<string, Plan>> = {
  customer: { limit: 100, per: 'second', burst: 20, priority: 'high' },
  bulk: { limit: 1_000, per: 'second', priority: 'low' },
};

export const ROUTES: Settings['routes'] = {
  '/prices': { service: 'prices', cacheMs: 500 },
  '/search': { service: 'search', maxConcurrent: 2 },
  '/orders': { service: 'orders' },
};

/** The backend processes. */
export const PROCESSES: readonly string[] = [
  'prices-1',
  'prices-2',
  'search-1',
  'search-2',
  'orders-1',
  'orders-2',
];
