import { Alert, Button, Center, Divider, Group, Paper, PasswordInput, Stack, Tabs, Text, TextInput, Title } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { type FormEvent, useEffect, useState } from 'react'

import { write } from '../../api/client'
import { get } from '../../api/queries'
import mark from '../../app/favicon.svg'
import { ErrorBox } from '../../shared/ErrorBox'
import { ManualLink } from '../../shared/ManualLink'
import { keepNext } from './next'

const route = getRouteApi('/login')
const provider = '/api/v1/auth/oidc/login'

export default function Login() {
  const { next, error: told } = route.useSearch()
  const navigate = route.useNavigate()
  const qc = useQueryClient()
  const [error, setError] = useState<unknown>()
  const [busy, setBusy] = useState(false)
  const [user, setUser] = useState('')
  const [password, setPassword] = useState('')
  const [token, setToken] = useState('')
  useEffect(() => { document.title = 'Log in · Meridian' }, [])
  const methods = useQuery({ ...get('/auth/methods'), retry: false, staleTime: 0, gcTime: 0 })
  const noUsers = methods.data?.body.password === false
  const enter = async (e: FormEvent, call: () => Promise<unknown>) => {
    e.preventDefault()
    setBusy(true)
    setError(undefined)
    try {
      await call()
      qc.clear()
      await navigate({ href: next ?? '/' })
    } catch (err) {
      setError(err)
    } finally {
      setBusy(false)
    }
  }
  if (!methods.isFetched) return null // the first tab depends on it
  return (
    <Center mih="100dvh" p="md" component="main">
      <Paper withBorder p="xl" w={400} maw="100%" className="panel">
        <Stack gap="md">
          <Group gap="sm"><img src={mark} width={30} height={30} alt="" /><Title order={1} size="h3">Meridian</Title><ManualLink href="/docs" /></Group>
          {!window.isSecureContext && (
            <Alert color="yellow" variant="light" title="Logging in needs HTTPS">
              Browsers drop the session cookie over plain HTTP. Use the address of your HTTPS proxy or an SSH tunnel to localhost, or
              set <code>api.tls</code> in node.yaml.
            </Alert>
          )}
          <Tabs defaultValue={noUsers ? 'token' : 'password'} keepMounted={false} onChange={() => setError(undefined)}>
            <Tabs.List grow mb="md"><Tabs.Tab value="password">Password</Tabs.Tab><Tabs.Tab value="token">Token</Tabs.Tab></Tabs.List>
            <Tabs.Panel value="password">
              <form onSubmit={(e) => void enter(e, () => write('post', '/session', { body: { user, password } }))}>
                <Stack gap="sm">
                  {noUsers && <Text size="sm" c="dimmed">There are no users yet. Log in with a token, then create a user under Access.</Text>}
                  <TextInput label="User" name="user" autoComplete="username" value={user} onChange={(e) => setUser(e.currentTarget.value)} required autoFocus spellCheck={false} autoCapitalize="none" />
                  <PasswordInput label="Password" name="password" autoComplete="current-password" value={password} onChange={(e) => setPassword(e.currentTarget.value)} required />
                  <Button type="submit" loading={busy}>Log in</Button>
                </Stack>
              </form>
            </Tabs.Panel>
            <Tabs.Panel value="token">
              <form onSubmit={(e) => void enter(e, () => write('post', '/session/token', { body: { token: token.trim() } }))}>
                <Stack gap="sm">
                  <PasswordInput label="API token" name="token" autoComplete="off" value={token} onChange={(e) => setToken(e.currentTarget.value)} required autoFocus
                    description="The demo prints a token when it starts. On any node, sudo meridian token create NAME --role admin prints one." />
                  <Button type="submit" loading={busy}>Log in</Button>
                </Stack>
              </form>
            </Tabs.Panel>
          </Tabs>
          {methods.data?.body.oidc && <><Divider label="or" /><Button component="a" href={provider} onClick={() => keepNext(next)} variant="default">Log in with single sign-on</Button></>}
          <ErrorBox error={error ?? (told ? new Error(told) : undefined)} title="Could not log in" />
          {error !== undefined && <Text size="xs" c="dimmed">After five failed attempts, you can try to log in only once a minute.</Text>}
        </Stack>
      </Paper>
    </Center>
  )
}
