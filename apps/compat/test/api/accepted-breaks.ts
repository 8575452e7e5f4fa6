/** An intended break of the previous release's API, which UPGRADING.md must list. */
export interface AcceptedBreak {
  /** The locations that the comparison reports. */
  readonly at: RegExp;
  /** The words by which UPGRADING.md lists it. */
  readonly listedAs: string;
}

export const ACCEPTED_BREAKS: readonly AcceptedBreak[] = [
  {
    at: /^@ds\/migrate .*(rollback|rollBackSavedDocument)/,
    listedAs: '`rollBackSavedDocument` are gone',
  },
  { at: /^@ds\/saga RunIndex\.lines\./, listedAs: 'the `lines` of a `RunIndex`' },
];
