--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: journal; Type: SCHEMA; Schema: -; Owner: -
--

CREATE SCHEMA journal;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: categories; Type: TABLE; Schema: journal; Owner: -
--

CREATE TABLE journal.categories (
    category text NOT NULL COLLATE pg_catalog."C",
    removed bigint DEFAULT 0 NOT NULL,
    forgotten bigint DEFAULT 0 NOT NULL
);


--
-- Name: ds_outbox; Type: TABLE; Schema: journal; Owner: -
--

CREATE TABLE journal.ds_outbox (
    stream text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    records text NOT NULL
);


--
-- Name: ds_outbox_id_seq; Type: SEQUENCE; Schema: journal; Owner: -
--

ALTER TABLE journal.ds_outbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME journal.ds_outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: followers; Type: TABLE; Schema: journal; Owner: -
--

CREATE TABLE journal.followers (
    name text NOT NULL COLLATE pg_catalog."C",
    "position" bigint NOT NULL,
    category text COLLATE pg_catalog."C"
);


--
-- Name: records; Type: TABLE; Schema: journal; Owner: -
--

CREATE TABLE journal.records (
    "position" bigint NOT NULL,
    stream text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    category text COLLATE pg_catalog."C",
    type text NOT NULL,
    data json,
    bytes bytea,
    metadata json,
    id text COLLATE pg_catalog."C",
    recorded_at bigint NOT NULL,
    size bigint GENERATED ALWAYS AS ((COALESCE(octet_length((data)::text), octet_length(bytes)) + COALESCE(octet_length((metadata)::text), 0))) STORED
);


--
-- Name: state; Type: TABLE; Schema: journal; Owner: -
--

CREATE TABLE journal.state (
    format integer NOT NULL,
    "position" bigint NOT NULL,
    recorded_at bigint NOT NULL,
    removed bigint NOT NULL,
    forgotten bigint NOT NULL,
    epoch jsonb
)
WITH (fillfactor='10');


--
-- Name: streams; Type: TABLE; Schema: journal; Owner: -
--

CREATE TABLE journal.streams (
    stream text NOT NULL COLLATE pg_catalog."C",
    first bigint NOT NULL,
    version bigint NOT NULL,
    "position" bigint NOT NULL,
    removed bigint DEFAULT 0 NOT NULL
);


--
-- Data for Name: categories; Type: TABLE DATA; Schema: journal; Owner: -
--



--
-- Data for Name: ds_outbox; Type: TABLE DATA; Schema: journal; Owner: -
--



--
-- Data for Name: followers; Type: TABLE DATA; Schema: journal; Owner: -
--

INSERT INTO journal.followers VALUES ('notifier', 3, NULL);


--
-- Data for Name: records; Type: TABLE DATA; Schema: journal; Owner: -
--

INSERT INTO journal.records VALUES (1, 'parcel/1', 1, 'parcel', 'registered', '{"grams":250}', NULL, '{"by":"Zoë"}', 'first', 1798682333355, DEFAULT);
INSERT INTO journal.records VALUES (2, 'parcel/2', 1, 'parcel', 'labelled', NULL, '\x00c807', NULL, NULL, 1798682333397, DEFAULT);
INSERT INTO journal.records VALUES (3, 'audit', 1, NULL, 'checked', 'null', NULL, NULL, NULL, 1798682333397, DEFAULT);
INSERT INTO journal.records VALUES (4, 'audit', 2, NULL, 'noted', '"it''s a \\ test"', NULL, NULL, NULL, 1798682333397, DEFAULT);
INSERT INTO journal.records VALUES (5, 'parcel/2', 2, 'parcel', 'scanned', '{"depot":1}', NULL, NULL, NULL, 1798682333431, DEFAULT);
INSERT INTO journal.records VALUES (6, 'parcel/1', 2, 'parcel', 'scanned', '{"depot":2}', NULL, NULL, NULL, 1798682333477, DEFAULT);
INSERT INTO journal.records VALUES (7, 'parcel/2', 3, 'parcel', 'scanned', '{"depot":3}', NULL, NULL, NULL, 1798682333523, DEFAULT);
INSERT INTO journal.records VALUES (8, 'parcel/1', 3, 'parcel', 'scanned', '{"depot":4}', NULL, NULL, NULL, 1798682333566, DEFAULT);
INSERT INTO journal.records VALUES (9, 'parcel/2', 4, 'parcel', 'scanned', '{"depot":5}', NULL, NULL, NULL, 1798682333608, DEFAULT);
INSERT INTO journal.records VALUES (10, 'parcel/1', 4, 'parcel', 'scanned', '{"depot":6}', NULL, NULL, NULL, 1798682333655, DEFAULT);
INSERT INTO journal.records VALUES (13, 'trimmed', 3, NULL, 'tick', '3', NULL, NULL, NULL, 1798682333712, DEFAULT);
INSERT INTO journal.records VALUES (14, 'trimmed', 4, NULL, 'tick', '4', NULL, NULL, NULL, 1798682333712, DEFAULT);
INSERT INTO journal.records VALUES (19, 'deleted', 5, NULL, '$deleted', 'null', NULL, NULL, NULL, 1798682333892, DEFAULT);


--
-- Data for Name: state; Type: TABLE DATA; Schema: journal; Owner: -
--

INSERT INTO journal.state VALUES (3, 19, 1798682333892, 12, 0, '{"run": "1798682332543593/16386", "gaps": [], "lineage": "1798682326.712644/1/16386"}');


--
-- Data for Name: streams; Type: TABLE DATA; Schema: journal; Owner: -
--

INSERT INTO journal.streams VALUES ('audit', 3, 2, 4, 0);
INSERT INTO journal.streams VALUES ('parcel/2', 2, 4, 9, 0);
INSERT INTO journal.streams VALUES ('parcel/1', 1, 4, 10, 0);
INSERT INTO journal.streams VALUES ('trimmed', 11, 4, 14, 2);


--
-- Name: ds_outbox_id_seq; Type: SEQUENCE SET; Schema: journal; Owner: -
--

SELECT pg_catalog.setval('journal.ds_outbox_id_seq', 1, false);


--
-- Name: categories categories_pkey; Type: CONSTRAINT; Schema: journal; Owner: -
--

ALTER TABLE ONLY journal.categories
    ADD CONSTRAINT categories_pkey PRIMARY KEY (category);


--
-- Name: ds_outbox ds_outbox_pkey; Type: CONSTRAINT; Schema: journal; Owner: -
--

ALTER TABLE ONLY journal.ds_outbox
    ADD CONSTRAINT ds_outbox_pkey PRIMARY KEY (stream, id);


--
-- Name: followers followers_pkey; Type: CONSTRAINT; Schema: journal; Owner: -
--

ALTER TABLE ONLY journal.followers
    ADD CONSTRAINT followers_pkey PRIMARY KEY (name);


--
-- Name: records records_pkey; Type: CONSTRAINT; Schema: journal; Owner: -
--

ALTER TABLE ONLY journal.records
    ADD CONSTRAINT records_pkey PRIMARY KEY ("position");


--
-- Name: state state_pkey; Type: CONSTRAINT; Schema: journal; Owner: -
--

ALTER TABLE ONLY journal.state
    ADD CONSTRAINT state_pkey PRIMARY KEY (format);


--
-- Name: streams streams_pkey; Type: CONSTRAINT; Schema: journal; Owner: -
--

ALTER TABLE ONLY journal.streams
    ADD CONSTRAINT streams_pkey PRIMARY KEY (stream);


--
-- Name: records_category_position_idx; Type: INDEX; Schema: journal; Owner: -
--

CREATE INDEX records_category_position_idx ON journal.records USING btree (category, "position") WHERE (category IS NOT NULL);


--
-- Name: records_recorded_at_idx; Type: INDEX; Schema: journal; Owner: -
--

CREATE INDEX records_recorded_at_idx ON journal.records USING btree (recorded_at) WHERE (type = '$deleted'::text);


--
-- Name: records_stream_id_idx; Type: INDEX; Schema: journal; Owner: -
--

CREATE UNIQUE INDEX records_stream_id_idx ON journal.records USING btree (stream, id) WHERE (id IS NOT NULL);


--
-- Name: records_stream_version_idx; Type: INDEX; Schema: journal; Owner: -
--

CREATE UNIQUE INDEX records_stream_version_idx ON journal.records USING btree (stream, version) WHERE (type <> '$deleted'::text);


--
-- PostgreSQL database dump complete
--


