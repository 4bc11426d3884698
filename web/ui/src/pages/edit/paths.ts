import { kinds } from '../../api/kinds.gen'

/** The paths to read again after a change of the configuration. */
export const configPaths = [
  '/config',
  '/zones',
  '/drafts',
  '/revisions',
  '/answers',
  '/explain',
  '/health',
  '/pool-health',
  '/servers',
  '/safety',
  '/secondary-status',
  '/transfers',
  '/tsig-keys',
  ...kinds.map((k) => k.path),
]
