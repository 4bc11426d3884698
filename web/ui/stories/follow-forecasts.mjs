import { figures, following } from './lib/follow.mjs'

export default following('forecasts and the cluster', {
  '/incidents': [],
  '/what-if?name=www.example.com&client=US': [/index \d+/g],
  '/capacity': [figures],
  '/safety-rules': [],
  '/cluster': [figures],
  '/queries': [],
  '/notifications': [],
})
