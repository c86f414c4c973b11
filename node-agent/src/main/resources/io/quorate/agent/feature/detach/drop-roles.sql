
-- Drops Quorate's roles from a detached server. Run it with psql as a superuser. It can be repeated.
\set ON_ERROR_STOP on
\set QUIET on
\set ECHO none

-- The server may be configured to wait for standbys that no longer exist, or to start transactions read-only.
\set prepare 'SET search_path = pg_catalog; SET synchronous_commit = local; SET default_transaction_read_only = off;'
:prepare

SELECT current_setting('quorate.epoch', true) IS NOT NULL AS is_managed \gset
\if :is_managed
    DO $$ BEGIN RAISE 'this server belongs to a Quorate cluster, which needs its roles'; END $$;
\endif

-- This is an SQL expression for the psql commands that connect to the database datname. The name is quoted for a
-- connection string, and that string is quoted for psql.
SELECT $expression$ format($$\connect -reuse-previous=on "dbname='%s'" \\ $$,
    replace(regexp_replace(datname, $$([\\'])$$, $$\\\1$$, 'g'), '"', '""')) || $expression$
    || quote_literal(:'prepare') AS connect_to \gset
SELECT :connect_to AS connect_back FROM pg_database WHERE datname = current_database() \gset

-- A role with the agent's name that is not a superuser was not created by Quorate.
SELECT count(*) > 0 AS has_roles, string_agg(quote_ident(rolname), ', ' ORDER BY rolname) AS roles,
       array_agg(oid) AS role_ids
FROM pg_roles WHERE rolname = :'replication_role' OR (rolname = :'agent_role' AND rolsuper) \gset
\if :has_roles
    SELECT string_agg(:connect_to || format(' REASSIGN OWNED BY %1$s TO CURRENT_USER; DROP OWNED BY %1$s;', :'roles'), ' ')
           AS in_each_database
    FROM pg_database
    WHERE datname = current_database() OR (datallowconn AND oid IN (
        SELECT dbid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = ANY (:'role_ids'))) \gset
    :in_each_database
    :connect_back
    DROP ROLE :roles;
    \echo dropped the roles :roles
\endif

-- The application's database and role have this comment only if Quorate created them.
SELECT count(*) > 0 AS has_database, min(datname::text) AS database
FROM pg_database WHERE datallowconn AND shobj_description(oid, 'pg_database') = :'created_comment' \gset
\if :has_database
    SELECT :connect_to AS connect_to_database,
           :was_adopted AND datname <> current_database()
               AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE datid = d.oid AND backend_type = 'client backend')
               AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE datoid = d.oid)
               AND NOT EXISTS (SELECT FROM pg_subscription WHERE subdbid = d.oid) AS is_unused
    FROM pg_database d WHERE datname = :'database' \gset
    :connect_to_database
    -- The objects that initdb creates have OIDs below 16384.
    SELECT :'is_unused'::boolean AND NOT EXISTS (
        SELECT FROM pg_depend WHERE objid >= 16384 UNION ALL SELECT FROM pg_namespace WHERE oid >= 16384
        UNION ALL SELECT FROM pg_largeobject_metadata UNION ALL SELECT FROM pg_publication) AS is_unused \gset
    :connect_back
    \if :is_unused
        DROP DATABASE :"database";
        \echo dropped the empty database :"database", which Quorate had created
    \else
        COMMENT ON DATABASE :"database" IS NULL;
        \echo kept the database :"database", which Quorate had created
    \endif
\endif

SELECT count(*) > 0 AS has_role, min(oid::bigint) AS role_id
FROM pg_roles WHERE shobj_description(oid, 'pg_authid') = :'created_comment' \gset
\if :has_role
    SELECT rolname AS role, :was_adopted AND NOT rolsuper
        AND NOT EXISTS (SELECT FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = r.oid)
        AND NOT EXISTS (SELECT FROM pg_auth_members WHERE r.oid IN (roleid, member))
        AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE usesysid = r.oid) AS is_unused
    FROM pg_roles r WHERE oid = :'role_id' \gset
    \if :is_unused
        DROP ROLE :"role";
        \echo dropped the unused role :"role", which Quorate had created
    \else
        COMMENT ON ROLE :"role" IS NULL;
        \echo kept the role :"role", which Quorate had created
    \endif
\endif
