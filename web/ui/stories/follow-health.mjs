import { figures, following, loads } from './lib/follow.mjs'

export default following('health', {
  '/': [loads],
  '/health': [],
  '/health/web-us-east/a': [figures],
  '/services': [],
  '/services/www.example.com': [loads, /[\d.]+ ?%/g],
  '/pools': [],
  '/regions': [],
})
