// An OpenID Connect provider on loopback, which logs everybody in as one person.
import { generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url')

/** Starts a provider whose ID tokens have the given claims. */
export async function startProvider(claims) {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const issuer = `http://127.0.0.1:${server.address().port}`

  const idToken = (nonce) => {
    const exp = Math.floor(Date.now() / 1000) + 600
    const signed = `${encode({ alg: 'RS256' })}.${encode({ iss: issuer, aud: 'meridian', exp, nonce, ...claims })}`
    return `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`
  }

  server.on('request', async (req, res) => {
    const { pathname, searchParams: query } = new URL(req.url, issuer)
    const reply = (body) => res.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(body))

    if (pathname === '/authorize') {
      const back = new URLSearchParams({ state: query.get('state'), code: query.get('nonce') })
      res.writeHead(302, { Location: `${query.get('redirect_uri')}?${back}` }).end()
    } else if (pathname === '/token') {
      const code = new URLSearchParams(await text(req)).get('code')
      reply({ access_token: 'unused', token_type: 'Bearer', id_token: idToken(code) })
    } else if (pathname === '/keys') {
      reply({ keys: [publicKey.export({ format: 'jwk' })] })
    } else {
      reply({
        issuer,
        authorization_endpoint: `${issuer}/authorize`,
        token_endpoint: `${issuer}/token`,
        jwks_uri: `${issuer}/keys`,
      })
    }
  })

  return { issuer, stop: () => server.close() }
}
