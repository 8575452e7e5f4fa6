import { i as openKeyVault, n as KeyVaultOptions, r as Sealed, t as KeyVault } from "./key-vault-mhbVErig.js";
export { type KeyVault, type KeyVaultOptions, type Sealed, openKeyVault };
