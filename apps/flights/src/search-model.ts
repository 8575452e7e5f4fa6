/** What the search page receives. */

export interface AirportView {
  readonly code: string;
  readonly name: string;
  readonly city: string;
  readonly state: string;
  readonly departures: number;
}

export interface SearchAnswers {
  '/search/summary': { readonly text: string; readonly busiest: readonly string[] };
  '/search/airports': { readonly total: number; readonly airports: readonly AirportView[] };
  '/search/nearby': { readonly airports: readonly (AirportView & { readonly km: number })[] };
  '/search/route': {
    readonly fewestStops: readonly string[] | null;
    readonly shortest: { readonly vertices: readonly string[]; readonly distance: number } | null;
  };
  '/search/delays': {
    readonly everyMs: number;
    readonly buckets: readonly {
      readonly start: number;
      readonly count: number;
      readonly mean: number;
    }[];
  };
  '/search/counts': {
    readonly total: number;
    readonly destinations: readonly { readonly value: unknown; readonly count: number }[];
  };
}

export type Reply<Path extends keyof SearchAnswers> =
  (SearchAnswers[Path] & { readonly ms: number }) | { readonly error: string };
