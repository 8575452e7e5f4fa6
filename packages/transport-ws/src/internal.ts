/** What other `@ds` packages need from this one. It may change in any release. */

export {
  Certificates,
  type CertificatesOptions,
  type Pem,
  readPem,
} from './authentication/certificates.ts';
export { ClientTokens, type TokenOwner } from './authentication/client-tokens.ts';
