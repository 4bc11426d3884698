import type { Schemas } from '../../api/client'
import { type State, StatusBadge } from '../../shared/Status'

export type Dnssec = Schemas['Dnssec']

const looks: Record<Schemas['DnssecState'], State> = {
  unsigned: 'unknown',
  signing: 'drained',
  'waiting-for-ds': 'degraded',
  secure: 'up',
  rolling: 'drained',
  leaving: 'drained',
}

/** The DNSSEC state of a zone. */
export function SigningBadge({ state = 'unsigned', size }: { state?: Schemas['DnssecState']; size?: 'sm' | 'md' }) {
  return <StatusBadge state={looks[state]} word={state === 'waiting-for-ds' ? 'waiting for DS' : state} size={size} />
}

export const algorithms: Record<string, string> = {
  ecdsap256sha256: 'ECDSA P-256 (13)',
  ed25519: 'Ed25519 (15)',
  rsasha256: 'RSA/SHA-256 (8)',
}

export const denials: Record<string, string> = { nsec: 'NSEC', compact: 'Compact denial', nsec3: 'NSEC3' }
