/**
 * Crypto-shredding: erases one person's data from an append-only journal. Personal fields are
 * encrypted with a per-person key, and erasing the person deletes that key.
 */
export {
  type KeyVault,
  type KeyVaultOptions,
  openKeyVault,
  type Sealed,
} from './crypto-shredding/key-vault.ts';
