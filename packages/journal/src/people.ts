/** Deprecated entry point. Use `@ds/journal/crypto-shredding`. */
import { type KeyVault, type KeyVaultOptions, openKeyVault } from './crypto-shredding/key-vault.ts';

export type { Sealed } from './crypto-shredding/key-vault.ts';

/** @deprecated Use `openKeyVault` from `@ds/journal/crypto-shredding`. */
export const openPeople: typeof openKeyVault = openKeyVault;

/** @deprecated Use {@link KeyVault}. */
export type People = KeyVault;

/** @deprecated Use {@link KeyVaultOptions}. */
export type PeopleOptions = KeyVaultOptions;
