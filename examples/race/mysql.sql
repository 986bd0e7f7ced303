-- Saves the rows of a MySQL or MariaDB database, whatever its tables are. See docs/race.md.
-- Run this file once in that database, after the migrations and the test data. Afterwards, `CALL locklab.restore()`
-- brings the rows back. It deletes rows, because TRUNCATE would wait for every open transaction.
-- AUTO_INCREMENT counters keep counting, and triggers fire.
DROP DATABASE IF EXISTS locklab;
CREATE DATABASE locklab;

SET SESSION group_concat_max_len = 1000000;
CREATE TABLE locklab.sources AS
  SELECT CONCAT('`', c.table_schema, '`.`', c.table_name, '`') AS original,
         CONCAT('locklab.t', MD5(c.table_name)) AS saved,
         GROUP_CONCAT(CONCAT('`', c.column_name, '`') ORDER BY c.ordinal_position) AS column_list
  FROM information_schema.columns c
  JOIN information_schema.tables t ON t.table_schema = c.table_schema AND t.table_name = c.table_name
  WHERE c.table_schema = DATABASE() AND t.table_type = 'BASE TABLE' AND COALESCE(c.generation_expression, '') = ''
  GROUP BY c.table_schema, c.table_name;

DELIMITER //
-- Runs a statement for each table, with its placeholders filled in.
CREATE PROCEDURE locklab.for_each_table(template TEXT)
BEGIN
  DECLARE is_finished BOOL DEFAULT FALSE;
  DECLARE next_statement MEDIUMTEXT;
  DECLARE statements CURSOR FOR
    SELECT REPLACE(REPLACE(REPLACE(template, '{original}', original), '{saved}', saved), '{columns}', column_list)
    FROM locklab.sources;
  DECLARE CONTINUE HANDLER FOR NOT FOUND SET is_finished = TRUE;
  OPEN statements;
  FETCH statements INTO next_statement;
  WHILE NOT is_finished DO
    SET @locklab_statement = next_statement;
    PREPARE prepared FROM @locklab_statement;
    EXECUTE prepared;
    FETCH statements INTO next_statement;
  END WHILE;
  CLOSE statements;
END //

CREATE PROCEDURE locklab.restore()
BEGIN
  SET foreign_key_checks = 0;
  START TRANSACTION;
  CALL locklab.for_each_table('DELETE FROM {original}');
  CALL locklab.for_each_table('INSERT INTO {original} ({columns}) SELECT * FROM {saved}');
  COMMIT;
  SET foreign_key_checks = 1;
END //
DELIMITER ;

CALL locklab.for_each_table('CREATE TABLE {saved} AS SELECT {columns} FROM {original}');
