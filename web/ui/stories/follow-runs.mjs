import { figures, following, plan } from './lib/follow.mjs'

const pages = { '/controls': [figures], '/drills': [], [plan]: [figures] }

export default following('drains and drills', pages, { runs: true })
