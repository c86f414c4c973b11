package io.quorate.agent.postgres.fitness;

/**
 * Holds the queries for what the data needs from a host. Objects that users create have OIDs of 16384 or higher, so the queries can
 * read the large catalogs through their indexes.
 */
public final class CatalogQueries {

    /** Queries the libraries of user-defined C functions, which include the handlers of languages and access methods. */
    public static final String LIBRARIES = librariesFrom(16384);

    /** Also includes the libraries of the functions that initdb creates, such as that of PL/pgSQL. */
    static final String LIBRARIES_WITH_PREDEFINED = librariesFrom(10000);

    /** Queries the name and the value of the parameters that load libraries after the start, also for roles and databases. */
    public static final String LOADED =
            settings("'session_preload_libraries', 'local_preload_libraries', 'archive_library'");

    static final String LOADED_WITH_SHARED = settings(
            "'shared_preload_libraries', 'session_preload_libraries', 'local_preload_libraries', 'archive_library'");

    /** Queries the user-defined text search dictionaries whose template is built in or belongs to an extension. */
    public static final String DICTIONARIES =
            "SELECT quote_ident(dictname), quote_ident(tmplname), dictinitoption, quote_ident(extname)"
                    + " FROM pg_ts_dict d JOIN pg_ts_template t ON t.oid = dicttemplate"
                    + " LEFT JOIN pg_depend ON classid = 'pg_ts_template'::regclass AND objid = t.oid AND deptype = 'e'"
                    + " LEFT JOIN pg_extension e ON e.oid = refobjid"
                    + " WHERE d.oid >= 16384 AND dictinitoption IS NOT NULL AND (t.oid < 16384 OR extname IS NOT NULL)";

    /** The first version in which a database has a locale provider and records its collation version. */
    static final int WITH_DATABASE_VERSIONS = 15;

    private static final int WITH_UNICODE_COLLATION = 16;
    private static final int WITH_BUILTIN_PROVIDER = 17;

    private static final String REFERENCED =
            "ARRAY(SELECT DISTINCT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND objid >= 16384)";

    /** The collation {@code unicode} has the OID 963. It is pinned, so pg_depend does not record its use. */
    private static final String PINNED =
            " || ARRAY(SELECT 963::oid FROM pg_index WHERE 963::oid = ANY (indcollation) LIMIT 1)";

    private CatalogQueries() {}

    private static String librariesFrom(int oid) {
        return "SELECT DISTINCT probin FROM pg_proc WHERE prolang = 13::oid AND probin IS NOT NULL AND oid >= " + oid
                + "::oid";
    }

    private static String settings(String names) {
        return "SELECT name, setting FROM ("
                + "(SELECT DISTINCT ON (lower(name)) lower(name) AS name, setting FROM pg_file_settings ORDER BY lower(name), seqno DESC)"
                + " UNION SELECT split_part(line, '=', 1), substr(line, strpos(line, '=') + 1)"
                + " FROM pg_db_role_setting, unnest(setconfig) line) s WHERE name IN (" + names + ")";
    }

    /** Queries the provider, the locale and the recorded version of each collation that is used or user-defined, and of the database. */
    public static String collations(int majorVersion) {
        String ofDatabase = " UNION SELECT " + databaseCollation(majorVersion)
                + " FROM pg_database WHERE datname = current_database() AND datlocprovider IN ('c', 'i')";
        return "SELECT " + collation(majorVersion)
                + " FROM pg_collation WHERE collprovider IN ('c', 'i') AND (oid >= 16384 OR "
                + isCollationUsed(majorVersion) + ")" + (majorVersion >= WITH_DATABASE_VERSIONS ? ofDatabase : "");
    }

    /** Returns the provider, the locale and the version in pg_collation. The locale column has been renamed twice. */
    static String collation(int majorVersion) {
        if (majorVersion < WITH_DATABASE_VERSIONS) {
            return "collprovider::text, collcollate::text, collversion";
        }
        String locale = majorVersion >= WITH_BUILTIN_PROVIDER ? "colllocale" : "colliculocale";
        return "collprovider::text, COALESCE(" + locale + ", collcollate), collversion";
    }

    /** Returns the same columns of pg_database. */
    static String databaseCollation(int majorVersion) {
        if (majorVersion < WITH_DATABASE_VERSIONS) {
            return "'c', datcollate::text, NULL::text";
        }
        String locale = majorVersion >= WITH_BUILTIN_PROVIDER ? "datlocale" : "daticulocale";
        return "datlocprovider::text, COALESCE(" + locale + ", datcollate), datcollversion";
    }

    /** Returns the condition on pg_collation that a column, an index, a type or an expression uses the collation. */
    static String isCollationUsed(int majorVersion) {
        return "oid = ANY (" + REFERENCED + (majorVersion >= WITH_UNICODE_COLLATION ? PINNED : "") + ")";
    }
}
