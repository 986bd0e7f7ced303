-- Saves the rows and sequences of a PostgreSQL database, whatever its tables are. See docs/race.md.
-- Run this file once, after the migrations and the test data. Afterwards, `CALL locklab.restore()` brings them back.
-- The restore needs a superuser, because it suspends foreign keys and triggers.
SET client_min_messages = warning;
DROP SCHEMA IF EXISTS locklab CASCADE;
CREATE SCHEMA locklab;

DO $$
DECLARE
  source record;
  statements text[] := ARRAY['SET LOCAL session_replication_role = replica'];
BEGIN
  FOR source IN
    SELECT c.oid, format('%I.%I', n.nspname, c.relname) AS name, string_agg(quote_ident(a.attname), ', ') AS columns
    FROM pg_class c
    JOIN pg_namespace n ON n.oid = c.relnamespace
    JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
    WHERE c.relkind = 'r' AND n.nspname !~ '^(pg_|information_schema$|locklab$)'
    GROUP BY c.oid, n.nspname, c.relname
  LOOP
    EXECUTE format('CREATE TABLE locklab.t%s AS SELECT %s FROM ONLY %s', source.oid, source.columns, source.name);
    statements := statements
      || format('DELETE FROM ONLY %s', source.name)
      || format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE TABLE locklab.t%s', source.name, source.columns, source.oid);
  END LOOP;

  FOR source IN SELECT format('%I.%I', schemaname, sequencename) AS name, last_value, start_value FROM pg_sequences LOOP
    statements := statements || format('PERFORM setval(%L, %s, %L)',
      source.name, coalesce(source.last_value, source.start_value), source.last_value IS NOT NULL);
  END LOOP;

  EXECUTE format('CREATE PROCEDURE locklab.restore() LANGUAGE plpgsql AS %L',
    'BEGIN ' || array_to_string(statements, '; ') || '; END');
END $$;
