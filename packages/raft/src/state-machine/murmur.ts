/** The step from which a member's checksums and hashes are built. They are stored, so it cannot change. */

/** One round of MurmurHash3. */
export function mix(hash: number, value: number): number {
  const spread = Math.imul(value, 0xcc9e2d51);
  const mixed = hash ^ Math.imul((spread << 15) | (spread >>> 17), 0x1b873593);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}
