/** Sends JSON to a server. */
export async function post (url: string, body: unknown, headers: Readonly<Record<string, string>> = {}): Promise<Response> {
  return await fetch(url, { method: 'POST', headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify(body) })
}

/** Gets JSON from a server. Rejects if the request is refused. */
export async function get<T> (url: string, headers: Readonly<Record<string, string>> = {}): Promise<T> {
  const response = await fetch(url, { headers })
  if (!response.ok) throw new Error(`GET ${url} was answered with ${response.status}: ${await response.text()}`)
  return await response.json() as T
}
