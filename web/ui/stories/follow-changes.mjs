import { following } from './lib/follow.mjs'

export default following('the configuration', {
  '/monitors': [],
  '/templates': [],
  '/zones': [],
  '/zones/example.com': [],
  '/changes': [],
  '/changes/history': [],
  '/changes/audit': [], // Live events is left out: it lists what its tab has seen
  '/access?tab=users': [],
  '/access?tab=tokens': [],
})
