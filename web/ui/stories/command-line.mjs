import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { startProvider } from './lib/provider.mjs'
import { bin } from './lib/world.mjs'

const email = 'dana@example.com'

/** A person's terminal, with a home of its own and no token. */
function terminal(addrs) {
  const home = mkdtempSync(join(tmpdir(), 'meridian-home-'))
  const children = []

  const start = (line) => {
    const child = spawn(bin, line.split(' '), { env: { HOME: home, MERIDIAN_ADDR: addrs.join(',') } })
    const command = { output: '', closed: once(child, 'close') }
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (command.output += data))
    children.push(child)
    return command
  }

  const run = async (line, wantCode = 0) => {
    const command = start(line)
    const [code] = await command.closed
    assert.equal(code, wantCode, `meridian ${line}: ${command.output}`)
    return command.output
  }

  const close = () => {
    for (const child of children) child.kill()
    rmSync(home, { recursive: true })
  }
  return { start, run, close }
}

async function logIn(s, shell, site) {
  const login = shell.start('login')
  const shown = /open (\S+)[^]* (\w{4}-\w{4})\n/
  await s.until('the command shows a code', () => assert.match(login.output, shown))
  const [, url, code] = shown.exec(login.output)
  assert.equal(url, `${site}/cli`)

  const page = await s.visitor({ addr: site })
  const field = s.field(page, 'Code')
  await s.step('single sign-on returns to the page, and no link fills in the code', async () => {
    await page.goto(`${url}?code=${code}#${code}`)
    await page.getByRole('link', { name: 'Log in with single sign-on' }).click()
    await s.sees(page.getByText('Never enter a code from somebody else'))
    assert.equal(await field.inputValue(), '')
  })

  await s.step('a wrong code is refused', async () => {
    await field.fill('BBBB-BBBB')
    await field.press('Enter')
    await s.sees(page.getByText('wrong, used or expired'))
    await s.look(page, 'wrong code')
  })

  await s.step('the page shows who asked, and approves', async () => {
    await field.fill(code.toLowerCase())
    await field.press('Enter')
    await s.sees(page.getByText('Requested from 127.0.0.1'))
    await s.look(page, 'request')

    await page.getByRole('button', { name: 'Approve' }).click()
    await s.sees(page.getByText('The command line is logged in'))
    await login.closed
    assert.match(login.output, /Logged in as oidc\/dana@example.com \(admin\)/)
  })
  return page
}

/** Waits until every node lists Dana's token, or none does. It asks as the admin, so that Dana needs no second try. */
async function awaitToken(s, want) {
  for (const addr of s.world.addrs) {
    await s.until(`${addr} has the change to the token`, async () => {
      const { body } = await s.put('GET', '/tokens', undefined, { addr })
      const listed = body.items.some((token) => token.name === 'danas')
      assert.equal(listed, want)
    })
  }
}

async function leave(s, shell, page) {
  const { token } = JSON.parse(await shell.run('token create danas --role viewer -o json'))
  await awaitToken(s, true)
  for (const addr of s.world.addrs) assert.match(await shell.run(`token list --addr ${addr}`), /danas.*oidc\/dana@/)

  const ended = await shell.run(`oidc end-access ${email} --revoke-tokens --yes --token ${s.token}`)
  assert.match(ended, /revoked[^]*danas/)
  await awaitToken(s, false)

  for (const addr of s.world.addrs) {
    assert.match(await shell.run(`token list --addr ${addr}`, 1), /session has ended; run meridian login/)
    assert.equal((await s.api('GET', '/session', undefined, { addr, as: token })).status, 401)
  }
  assert.equal((await page.request.get('/api/v1/session')).status(), 401)
}

export default {
  title: 'the command line logs in through single sign-on, until an admin ends that person’s access',
  variants: true,
  async run(s) {
    const provider = await startProvider({ sub: '17', email, email_verified: true, groups: ['dns'] })
    const shell = terminal(s.world.addrs)
    const site = s.world.addrs[2] // not the node that issues the code

    try {
      await s.put('PUT', '/access/oidc', {
        issuer: provider.issuer,
        clientID: 'meridian',
        redirectURL: `${site}/api/v1/auth/oidc/callback`,
        roles: [{ group: 'dns', role: 'admin' }],
      })
      for (const addr of s.world.addrs) {
        await s.until(`${addr} has the provider`, () => s.put('GET', '/access/oidc', undefined, { addr }))
      }

      const page = await logIn(s, shell, site)
      await s.step('the session works on every node, and stops on every node', () => leave(s, shell, page))
    } finally {
      shell.close()
      provider.stop()
      await s.put('DELETE', '/access/oidc')
    }
  },
}
