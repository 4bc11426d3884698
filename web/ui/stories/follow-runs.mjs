import { figures, following, plan } from './lib/follow.mjs'

export default following('drains and drills', { '/controls': [figures], '/drills': [], [plan]: [figures] }, true)
