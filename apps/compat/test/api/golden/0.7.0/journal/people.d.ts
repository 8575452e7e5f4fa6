import { i as openKeyVault, n as KeyVaultOptions, r as Sealed, t as KeyVault } from "./key-vault-mhbVErig.js";
declare const openPeople: typeof openKeyVault;
type People = KeyVault;
type PeopleOptions = KeyVaultOptions;
export { People, PeopleOptions, type Sealed, openPeople };
