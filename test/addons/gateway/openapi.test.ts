import { Validator } from '@seriousme/openapi-schema-validator'
import { describe, expect, it } from 'vitest'
import { endpoints } from '../../../src/addons/gateway/endpoints/index.js'
import { describeApi } from '../../../src/addons/gateway/openapi.js'

interface Operation { operationId: string, parameters: Array<{ name: string, in: string }> }

describe('the description of the API', () => {
  const document = describeApi(endpoints, '1.2.3') as { paths: Record<string, Record<string, Operation>> }

  it('is a valid OpenAPI document', async () => {
    expect(await new Validator().validate(structuredClone(document))).toEqual({ valid: true })
  })

  it('names each operation once, and all parameters of its path', () => {
    const operations = Object.entries(document.paths).flatMap(([path, methods]) => Object.values(methods).map(operation => ({ path, operation })))
    expect(operations).toHaveLength(endpoints.length)
    expect(new Set(operations.map(({ operation }) => operation.operationId)).size).toBe(endpoints.length)
    for (const { path, operation } of operations) {
      const named = operation.parameters.filter(parameter => parameter.in === 'path').map(({ name }) => `{${name}}`)
      expect(path.match(/\{\w+\}/g) ?? []).toEqual(named)
    }
  })
})
