import { expect, it } from 'vitest';
import { LABEL } from '../../../../src/cluster/model/names.js';
import { readPreviousValues } from '../../../../src/cluster/model/undo.js';
import { sampleRecord } from '../../../support/worlds/sample-ensemble.js';

it('the previous values omit a secret that zkd 0.11.0 has stored in their label', () => {
  const record = sampleRecord();
  const values = { 'set api.key': 'hunter2', 'set db.pw': '', 'set snapCount': '1000' };
  const labels = { [LABEL.undo]: JSON.stringify({ revision: record.revision, values }) };
  expect(readPreviousValues(labels, record)).toEqual({ ...values, 'set api.key': null });
});
