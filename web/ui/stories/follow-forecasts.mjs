import { figures, following } from './lib/follow.mjs'

// A region's share of all clients, which is estimated from the demo's requests.
const worldShares = /(?<=^\t[\w-]+\t)[\d.]+ %$/gm

const pages = {
  '/incidents': [],
  '/what-if?name=www.example.com&client=US': [/index \d+/g, worldShares],
  '/capacity': [figures],
  '/safety-rules': [],
  '/cluster': [figures],
  '/queries': [],
  '/notifications': [],
}

export default following('forecasts and the cluster', pages, { incident: true })
