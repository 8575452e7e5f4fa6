/** A reference to a tree or subtree by its root page. */
export interface TreeReference {
  /** 0 for the empty tree. */
  readonly page: number;
  /** The page's expected checksum, which detects corruption and overwrites. */
  readonly checksum: number;
  /** 0 when the page is a leaf. */
  readonly level: number;
  readonly entries: number;
  /** Whether the subtree contains overflow values. */
  readonly hasOverflow: boolean;
}

export const EMPTY_TREE: TreeReference = {
  page: 0,
  checksum: 0,
  level: 0,
  entries: 0,
  hasOverflow: false,
};
